#include "past_fetch.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include <etcdpp/base/rfc3339.h>
#include <etcdpp/recovery/errc.h>

namespace etcdpp::ctl {
namespace {

/// With a wrong key, every object has a fault.
constexpr int kMaxFaultsShown = 3;

/// A wanted state, by its entry if that is known, and otherwise by its revision.
struct Goal {
  std::string name;
  std::optional<std::uint64_t> index{};
  std::int64_t revision = 0;
  const HighWaterMark* bump_above = nullptr;
  std::string time_uncertainty{};

  bool is_before(const wal::Moment& moment) const { return index ? *index < moment.index : revision < moment.revision; }
  bool is_after(const wal::Moment& moment) const { return index ? *index > moment.index : revision > moment.revision; }
};

Goal goal_of(const PastWish& wish, const recovery::Times& times, const archive::Coverage& coverage) {
  const recovery::WantedState& state = wish.state;
  if (state.index) return {fmt::format("entry {}", *state.index), state.index};
  if (state.revision) return {fmt::format("revision {}", *state.revision), std::nullopt, *state.revision};
  if (state.time && times.before) return {"the state of " + base::rfc3339(*state.time), times.before->index};
  if (state.time) return {"the state of " + base::rfc3339(*state.time)};
  const std::vector<archive::RecoveryWindow> windows = coverage.windows();
  const wal::Moment newest = wish.latest || windows.empty() ? *times.last : windows.back().last;
  return {fmt::format("the newest state, revision {},", newest.revision), newest.index, 0, wish.bump_above};
}

std::optional<base::Error> shortfall_for(const Goal& goal, const PastSources& sources) {
  const archive::Coverage coverage = sources.timeline->coverage();
  std::string reachable;
  std::optional<wal::Moment> nearest;
  for (const archive::RecoveryWindow& window : coverage.windows()) {
    if (!goal.is_before(window.first) && !goal.is_after(window.last)) return std::nullopt;
    reachable += (reachable.empty() ? "" : " and ") + archive::describe(window);
    if (goal.is_after(window.last)) nearest = window.last;
  }
  std::string text =
      fmt::format("{} cannot be reached; {} has {}.", goal.name, sources.reader.address(*sources.timeline),
                  reachable.empty() ? "nothing that can be restored" : reachable);
  for (const std::string& fault : sources.reader.faults() | std::views::take(kMaxFaultsShown)) text += " " + fault;
  const std::vector<archive::Gap> gaps = coverage.gaps();
  if (const auto gap = std::ranges::find(gaps, nearest, &archive::Gap::before); gap != gaps.end()) {
    text += " There is a gap: " + archive::describe(*gap) + ".";
  } else if (nearest) {
    text += fmt::format(" The WAL from entry {} on is missing.", nearest->index + 1);
  } else if (!reachable.empty()) {
    text += " An older database or snapshot is missing, or an archive that reaches further back.";
  }
  if (!goal.time_uncertainty.empty()) text += " " + goal.time_uncertainty;
  if (objects::is_in_bucket(sources.reader.address(*sources.timeline)) && sources.reader.faults().empty())
    text += " In a bucket with versioning, --include-deleted also reads deleted objects.";
  if (nearest)
    text += fmt::format(" Name the data directory of a member too, or use --to-revision {}", nearest->revision);
  if (nearest && goal.bump_above != nullptr) text += " " + goal.bump_above->bump_flags(nearest->revision);
  return base::Error(recovery::Errc::kUnreachable, text);
}

/// If the entries after a moment are lost, nothing tells for how long its state has lasted.
bool ends_in_gap(const recovery::Times& times, std::int64_t time, const archive::Catalog& timeline) {
  const auto& moment = times.before;
  return moment && moment->wall_milliseconds < time && moment->index < times.last->index &&
         !timeline.chunk_after(moment->index);
}

}  // namespace

base::Result<FetchedPast> fetch_past(PastSources& sources, const PastWish& wish, const std::string& scratch) {
  archive::Catalog& timeline = *sources.timeline;
  const archive::Coverage coverage = timeline.coverage();
  const std::vector<wal::Moment> starting_points = coverage.starting_points();
  // The first chunks of a timeline have the end of the chapters before it.
  const archive::Span bridge{0, timeline.items.front().end.index};
  FetchedPast fetched;
  recovery::Times& times = fetched.times;
  times.first = starting_points.empty() ? timeline.items.front().end : starting_points.front();
  times.last = coverage.newest();
  if (wish.state.time) {
    ETCDPP_ASSIGN(const auto around, sources.reader.around(timeline, *wish.state.time, scratch));
    times.before = around.before;
    times.after = around.after;
    fetched.time_uncertainty = around.uncertainty;
    if (!times.before && !around.uncertainty.empty())
      return base::Error(recovery::Errc::kUnreachable,
                         "by one member's clock, the archive's records begin later, and the time is before them. " +
                             around.uncertainty + " Choose one with --to-revision");
    if (!times.before && sources.older.empty() && sources.reader.faults().empty())
      return before_all_times(times, *wish.state.time);
  }
  Goal goal = goal_of(wish, times, coverage);
  goal.time_uncertainty = fetched.time_uncertainty;
  if (wish.state.time && ends_in_gap(times, *wish.state.time, timeline)) {
    Goal next_entry = goal;
    ++*next_entry.index;
    if (const auto why = shortfall_for(next_entry, sources)) return *why;
  }

  const bool is_alone = sources.files.empty() && sources.older.empty();
  if (const auto why = shortfall_for(goal, sources); why && is_alone) return *why;
  archive::Span span = goal.index ? archive::Span{*goal.index, *goal.index} : timeline.span_of(goal.revision);
  span.to = std::max(span.to, span.from == 0 ? bridge.to : 0);
  ETCDPP_ASSIGN(fetched.directories, sources.reader.fetch(timeline, span, scratch));
  if (wish.dry_run && !sources.older.empty()) {
    ETCDPP_ASSIGN(const auto more, sources.reader.fetch(timeline, bridge, scratch));
    fetched.directories.insert(fetched.directories.end(), more.begin(), more.end());
  }
  fetched.shortfall = shortfall_for(goal, sources);
  if (fetched.shortfall && is_alone) return *fetched.shortfall;
  return fetched;
}

base::Error before_all_times(const recovery::Times& times, std::int64_t time) {
  return {recovery::Errc::kUnreachable,
          fmt::format(
              "the archives know the times from {} to {}, and {} is before them; --to-revision may reach further back",
              base::rfc3339(times.first->wall_milliseconds), base::rfc3339(times.last->wall_milliseconds),
              base::rfc3339(time))};
}

}  // namespace etcdpp::ctl
