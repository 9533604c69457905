#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <etcdpp/inspect/log/filter.h>

namespace etcdpp::inspect::log {

/// When an entry was applied, in milliseconds since 1970, by the clocks of the archiving members.
struct TimeBounds {
  /// The first record that includes the entry. A running member makes it within about a second.
  std::int64_t time = 0;
  /// Derived from the record before that one, which is old if the cluster was idle or the member was down.
  std::optional<std::int64_t> not_before{};
};

/// The values of --since and --until. Both ends are included.
struct TimeRange {
  std::optional<std::int64_t> since{};
  std::optional<std::int64_t> until{};

  bool is_set() const { return since || until; }
  bool contains(std::int64_t time) const { return time >= since.value_or(time) && time <= until.value_or(time); }
};

/// Maps raft indices to times. A WAL has no times, but each archiving member records its applied index once per
/// second. The class is immutable.
class EntryTimes {
 public:
  struct Record {
    std::uint64_t index = 0;
    std::int64_t time = 0;
  };
  /// The records of each member ID, in any order.
  using Records = std::map<std::uint64_t, std::vector<Record>>;

  EntryTimes() = default;
  explicit EntryTimes(Records records);

  /// The result is empty if no member has recorded this entry or a later one.
  std::optional<TimeBounds> at(std::uint64_t index) const;
  /// The smallest range with all entries whose TimeBounds::time is in `range`. If there are none, `from` exceeds `to`.
  NumberRange indices(const TimeRange& range) const;

 private:
  Records records_;
};

}  // namespace etcdpp::inspect::log
