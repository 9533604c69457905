#include "cluster_report.h"

#include <algorithm>
#include <set>
#include <utility>

#include <etcdpp/base/human_bytes.h>

#include "go_text.h"

namespace etcdpp::ctl {
namespace {

namespace pb = etcdserverpb;

/// A follower that is further behind than this may soon need the whole database.
constexpr std::uint64_t kFarBehind = 5000;
/// The part of the quota from which on the operator should act.
constexpr double kNearlyFull = 0.8;
/// Free space within a database is worth a defragmentation above this size, if it is more than half.
constexpr std::int64_t kWorthDefragmentation = 256 << 20;

std::string name_of(const MemberAnswer& answer) { return answer.member.name().empty() ? "Member " + hex(answer.member.id()) : answer.member.name(); }

/// Collects the problems of one report.
class Doctor {
 public:
  explicit Doctor(const ClusterReport& report) : report_(report) {}

  std::vector<Problem> examine() {
    look_at_majority();
    look_at_alarms();
    for (const MemberAnswer& answer : report_.members) {
      if (answer.status) look_at(answer, *answer.status);
      else look_at_silence(answer);
    }
    look_at_versions();
    return std::move(problems_);
  }

 private:
  void add(std::string what, std::vector<std::string> commands = {}) { problems_.push_back({std::move(what), std::move(commands)}); }

  void look_at_majority() {
    std::size_t voters = 0, serving = 0;
    bool led = false;
    for (const MemberAnswer& answer : report_.members) {
      if (answer.member.islearner()) continue;
      ++voters;
      serving += answer.status.has_value();
      led = led || (answer.status && answer.status->leader() != 0);
      if (answer.status) newest_ = std::max(newest_, answer.status->raftindex());
    }
    const std::size_t needed = voters / 2 + 1;
    if (serving < needed && std::ranges::any_of(report_.members, &MemberAnswer::hidden)) {
      if (!led) add("The cluster has no leader, so nobody can write. Check whether a majority of the members runs.");
    } else if (serving < needed) {
      add("The cluster has no majority: " + std::to_string(serving) + " of " + std::to_string(voters) + " voting members answer, and " + std::to_string(needed) +
          " are needed. Nobody can write. Start the other members again. If their data are lost, stop all members, and make a new cluster from the data directories that are left.",
          {"etcdppctl recover DIRECTORY..."});
    } else if (!led) {
      add("The cluster has no leader, although enough members answer. An election takes a second or two; if there is no leader afterwards, look at the logs for "
          "messages about peers that cannot be reached.");
    }
    majority_ = serving >= needed;
    spare_ = majority_ ? serving - needed : 0;
  }

  std::ptrdiff_t namesakes(const MemberAnswer& answer) const {
    return std::ranges::count(report_.members, answer.member.name(), [](const MemberAnswer& other) { return other.member.name(); });
  }

  void look_at_alarms() {
    for (const pb::AlarmMember& alarm : report_.alarms) {
      const auto member = std::ranges::find(report_.members, alarm.memberid(), [](const MemberAnswer& answer) { return answer.member.id(); });
      const std::string name = member == report_.members.end() ? "Member " + hex(alarm.memberid()) : name_of(*member);
      if (alarm.alarm() == pb::NOSPACE && member != report_.members.end() && has_full_disk(*member)) {
        add("The disk of " + name + " is full, so the whole cluster refuses writes. Free space there first. Then clear the alarm.", {"etcdppctl make-room"});
      } else if (alarm.alarm() == pb::NOSPACE) {
        add(name + " has no space left, so the whole cluster refuses writes. Old revisions take space that can be given back.",
            {"etcdppctl make-room"});
      } else if (alarm.alarm() == pb::CORRUPT && member == report_.members.end()) {
        add("The alarm CORRUPT names no present member, and the cluster refuses writes. Compare the hashes. If they are equal, clear the alarm.",
            {"etcdppctl endpoint hashkv --cluster", "etcdppctl alarm disarm"});
      } else if (alarm.alarm() == pb::CORRUPT) {
        add("The keys of " + name + " differ from those of the others, so the cluster refuses writes. Compare the hashes, and replace the member that is wrong.",
            {"etcdppctl endpoint hashkv --cluster", "etcdppctl member remove " + hex(alarm.memberid()), "etcdppctl alarm disarm"});
      }
    }
  }

  void look_at_silence(const MemberAnswer& answer) {
    const std::string id = hex(answer.member.id());
    if (answer.member.name().empty()) {
      return add("Member " + id + " was added, but has never started. Start it with the settings that `member add` has printed, or remove it.", {"etcdppctl member remove " + id});
    }
    if (answer.hidden) return add(name_of(answer) + " cannot be checked: at " + answer.endpoint + ", " + answer.error + ". Give each member its own --advertise-client-urls.");
    std::string what = name_of(answer) + " does not answer" + (answer.endpoint.empty() ? "" : " at " + answer.endpoint) + ": " + answer.error + ".";
    // Without a majority, nobody can replace it.
    if (!majority_) return add(std::move(what));
    if (!answer.member.islearner())
      what += spare_ == 0 ? " If one more member fails, nobody can write." : " The cluster can lose " + std::to_string(spare_) + " more.";
    add(what + " Start it again. If its data are lost, replace it.", {"etcdppctl member replace " + (namesakes(answer) > 1 ? id : answer.member.name())});
  }

  void look_at(const MemberAnswer& answer, const pb::StatusResponse& status) {
    const std::string name = name_of(answer);
    const auto quota = static_cast<double>(status.dbsizequota());
    if (quota > 0 && static_cast<double>(status.dbsize()) > kNearlyFull * quota) {
      add("The database of " + name + " has " + size_text(status.dbsize()) + " of " + size_text(status.dbsizequota()) + ". At the limit, the cluster refuses writes.",
          {"etcdppctl make-room"});
    } else if (status.dbsize() > kWorthDefragmentation && status.dbsizeinuse() < status.dbsize() / 2) {
      add("More than half of the database of " + name + " is free space (" + size_text(status.dbsize() - status.dbsizeinuse()) + ").", {"etcdppctl defrag --endpoints " + answer.endpoint});
    }
    const std::uint64_t behind = newest_ > status.raftappliedindex() ? newest_ - status.raftappliedindex() : 0;
    if (behind > kFarBehind) add(name + " is " + std::to_string(behind) + " entries behind. Look at its disk and its network.");
    if (status.islearner() && behind < kFarBehind / 10)
      add(name + " is a learner and has caught up. It votes when it is promoted.", {"etcdppctl member promote " + hex(answer.member.id())});
  }

  void look_at_versions() {
    std::set<std::string> versions;
    for (const MemberAnswer& answer : report_.members) {
      if (!answer.status) continue;
      versions.insert(answer.status->version());
      if (answer.status->downgradeinfo().enabled() && !std::exchange(told_of_downgrade_, true))
        add("The cluster is prepared for members of version " + answer.status->downgradeinfo().targetversion() + ". If you do not want to replace members by older ones, cancel that.",
            {"etcdppctl downgrade cancel"});
    }
    if (versions.size() < 2) return;
    std::string all;
    for (const std::string& version : versions) all += (all.empty() ? "" : ", ") + version;
    add("The members have different versions: " + all + ". That is allowed while you replace one after the other.");
  }

  const ClusterReport& report_;
  std::vector<Problem> problems_;
  std::uint64_t newest_ = 0;
  bool majority_ = false;
  std::size_t spare_ = 0;
  bool told_of_downgrade_ = false;
};

}  // namespace

std::string MemberAnswer::role() const {
  if (hidden) return "unknown";
  if (!status) return member.name().empty() ? "not started" : "no answer";
  if (status->islearner()) return "learner";
  return status->leader() == member.id() ? "leader" : "follower";
}

std::string size_text(std::int64_t bytes) { return base::human_bytes(static_cast<std::uint64_t>(std::max<std::int64_t>(bytes, 0))); }

bool has_full_disk(const MemberAnswer& answer) {
  return answer.status && static_cast<double>(answer.status->dbsize()) < kNearlyFull * static_cast<double>(answer.status->dbsizequota());
}

std::vector<std::vector<std::string>> ClusterReport::rows() const {
  std::vector<std::vector<std::string>> rows;
  for (const MemberAnswer& answer : members) {
    std::vector<std::string> row{answer.member.name(), hex(answer.member.id()), answer.endpoint, answer.role()};
    if (answer.status) {
      const pb::StatusResponse& status = *answer.status;
      const auto milliseconds = std::chrono::duration_cast<std::chrono::milliseconds>(answer.took);
      row.insert(row.end(), {status.version(), size_text(status.dbsize()), size_text(status.dbsizeinuse()), std::to_string(status.raftappliedindex()),
                             go_duration(std::max(milliseconds, std::chrono::milliseconds(1)))});
    }
    row.resize(kReportHeadings.size(), "-");
    rows.push_back(std::move(row));
  }
  return rows;
}

std::vector<Problem> ClusterReport::problems() const { return Doctor(*this).examine(); }

std::string problems_text(const ClusterReport& report) {
  const std::vector<Problem> problems = report.problems();
  if (problems.empty()) return "\nThe cluster is well.\n";
  std::string text;
  for (std::size_t i = 0; i < problems.size(); ++i) {
    text += "\n" + std::to_string(i + 1) + ". " + problems[i].what + "\n";
    for (const std::string& command : problems[i].commands) text += "     " + command + "\n";
  }
  return text;
}

}  // namespace etcdpp::ctl
