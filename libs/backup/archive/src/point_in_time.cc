#include <etcdpp/archive/point_in_time.h>

#include <algorithm>
#include <map>
#include <tuple>

#include <fmt/format.h>

#include <etcdpp/base/rfc3339.h>

namespace etcdpp::archive {
namespace {

/// Members record their progress once per second, so correct clocks also yield small differences.
constexpr std::int64_t kClockToleranceMilliseconds = 2000;

/// What the records of one member say about the requested time.
struct MemberClock {
  std::uint64_t id = 0;
  /// The records of its WAL chunks, one for each index, in ascending order.
  std::vector<wal::Moment> moments{};
  /// The records just before and just after the clock first passed the requested time.
  std::optional<wal::Moment> before{};
  std::optional<wal::Moment> after{};
  /// The highest index recorded up to that time. It is above `before` only if the clock has jumped.
  std::uint64_t max_index = 0;
  /// The largest step, in milliseconds, by which the clock then returned to before that time.
  std::int64_t step_back = 0;
};

class ClockComparison {
 public:
  ClockComparison(std::vector<TimeRecord> records, std::int64_t time) : records_(std::move(records)), time_(time) {
    std::ranges::sort(records_, {}, [](const TimeRecord& one) {
      return std::tuple(one.moment.index, one.moment.wall_milliseconds, one.member_id, one.from_chunk);
    });
    for (const TimeRecord& record : records_) add(record);
  }

  PointInTime decide() {
    result_.before = latest_;
    for (const auto& entry : members_) {
      const MemberClock& member = entry.second;
      if (member.after) result_.consulted.emplace(member.id, member.after->index);
      result_.consulted.emplace(member.id, member.max_index + 1);
      if (latest_ && member.max_index == latest_->index) supporters_.push_back(&member);
    }
    for (const auto& entry : members_)
      if (latest_) weigh(entry.second);
    for (const TimeRecord& record : records_)
      if (!result_.after && (!latest_ || record.moment.index > latest_->index)) result_.after = record.moment;
    if (max_delay_ > 0) result_.uncertainty = describe_uncertainty();
    return result_;
  }

 private:
  void add(const TimeRecord& record) {
    const wal::Moment& moment = record.moment;
    MemberClock& member = members_[record.member_id];
    member.id = record.member_id;
    if (moment.wall_milliseconds <= time_ && moment.index > member.max_index) {
      member.max_index = moment.index;
      if (!member.after) member.before = moment;
      if (!latest_ || moment.index > latest_->index) latest_ = moment;
    }
    if (!record.from_chunk || (!member.moments.empty() && member.moments.back().index == moment.index)) return;
    // The clock was set back, and may have passed the requested time within this chunk.
    if (!member.moments.empty() && moment.wall_milliseconds < member.moments.back().wall_milliseconds) {
      result_.consulted.emplace(member.id, moment.index);
      if (member.after && moment.wall_milliseconds <= time_)
        member.step_back =
            std::max(member.step_back, member.moments.back().wall_milliseconds - moment.wall_milliseconds);
    }
    member.moments.push_back(moment);
    if (!member.after && moment.index > member.max_index) member.after = moment;
  }

  /// The first record in which the member had applied the entry.
  std::optional<wal::Moment> first_record(const MemberClock& member, std::uint64_t index) {
    result_.consulted.emplace(member.id, index);
    const auto found = std::ranges::lower_bound(member.moments, index, {}, &wal::Moment::index);
    return found != member.moments.end() ? std::optional(*found) : std::nullopt;
  }

  /// How long before `recorded` a supporter had applied the entry. It is empty if none has a record of it.
  std::optional<std::int64_t> delay(std::int64_t recorded, std::uint64_t index) {
    std::optional<std::int64_t> max;
    if (index <= latest_->index) max = recorded - latest_->wall_milliseconds;
    for (const MemberClock* supporter : supporters_)
      if (const auto own = first_record(*supporter, index))
        max = std::max(max, std::optional(recorded - own->wall_milliseconds));
    return max;
  }

  bool is_on_time(const wal::Moment& moment) {
    const auto late = delay(moment.wall_milliseconds, moment.index);
    return late && *late <= kClockToleranceMilliseconds;
  }

  /// Whether the member dates the latest candidate after the requested time.
  bool dissents(const MemberClock& member) const {
    return member.after &&
           (member.before ? member.before->index < latest_->index : member.after->index <= latest_->index);
  }

  /// The supporters minus the dissenters.
  int majority() const {
    int votes = 0;
    for (const auto& entry : members_)
      votes += dissents(entry.second) ? -1 : entry.second.max_index == latest_->index ? 1 : 0;
    return votes;
  }

  void weigh(const MemberClock& member) {
    if (!member.after) return check_last_record(member);
    if (!dissents(member)) return;
    const wal::Moment& after = *member.after;
    const std::int64_t late = *delay(after.wall_milliseconds, member.before ? member.before->index + 1 : after.index);
    if (member.step_back > 0) {
      note_delay(member, member.step_back);
      if (majority() > 0) return;
    } else if (late > kClockToleranceMilliseconds) {
      // Its next record shows a correct clock, so it has only skipped some records.
      if (is_on_time(after)) return;
      note_delay(member, delay(after.wall_milliseconds, after.index).value_or(late));
      // Its clock was correct just before, and most members agree with each other, so it was catching up.
      if (member.before && majority() > 0 && is_on_time(*member.before)) return;
    }
    std::optional<wal::Moment> earlier = member.before;
    if (!earlier && majority() < 0)
      for (const TimeRecord& record : records_)
        if (record.moment.index < after.index) earlier = record.moment;
    if (!earlier || earlier->index >= result_.before->index) return;
    result_.before = earlier;
    result_.after = after;
  }

  /// A member whose records end before the requested time has no vote, but may show that another clock is slow.
  void check_last_record(const MemberClock& member) {
    if (member.moments.empty() || member.max_index == latest_->index) return;
    // The member may have left long ago, so this is no reason to fetch old chunks.
    const auto consulted = result_.consulted;
    const std::int64_t late = *delay(member.moments.back().wall_milliseconds, member.moments.back().index);
    result_.consulted = consulted;
    if (late > kClockToleranceMilliseconds && latest_->wall_milliseconds + late > time_) note_delay(member, late);
  }

  void note_delay(const MemberClock& member, std::int64_t late) {
    if (late <= max_delay_) return;
    max_delay_ = late;
    late_member_ = member.id;
  }

  std::string describe_uncertainty() const {
    const std::int64_t seconds = std::max<std::int64_t>(1, (max_delay_ + 500) / 1000),
                       chosen = result_.before->revision;
    const std::uint64_t early_member = supporters_.front()->id;
    const std::string cause =
        members_.at(late_member_).step_back > 0
            ? fmt::format("The clock of member {:x} was set back by at least {} s.", late_member_, seconds)
            : fmt::format(
                  "The members' clocks differ, or a member was lagging: member {:x} recorded the same writes about {} "
                  "s later than member {:x}.",
                  late_member_, seconds, early_member);
    if (chosen == latest_->revision)
      return fmt::format("{} Revision {} may include writes from up to {} s after {}. Check the restored keys.", cause,
                         chosen, seconds, base::rfc3339(time_));
    return fmt::format(
        "{} At {}, the revision was between {} and {}. The earlier one is used; choose another with --to-revision.",
        cause, base::rfc3339(time_), chosen, latest_->revision);
  }

  std::vector<TimeRecord> records_;
  const std::int64_t time_;
  std::map<std::uint64_t, MemberClock> members_;
  /// The latest candidate: the highest state that any member dates up to the requested time. The supporters are the
  /// members that do so.
  std::optional<wal::Moment> latest_;
  std::vector<const MemberClock*> supporters_;
  std::int64_t max_delay_ = 0;
  std::uint64_t late_member_ = 0;
  PointInTime result_;
};

}  // namespace

PointInTime find_point_in_time(std::vector<TimeRecord> records, std::int64_t time) {
  return ClockComparison(std::move(records), time).decide();
}

}  // namespace etcdpp::archive
