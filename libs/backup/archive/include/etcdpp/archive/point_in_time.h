#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/wal/archive.h>

namespace etcdpp::archive {

/// A member's record that it had applied an entry at a time of its own clock.
struct TimeRecord {
  std::uint64_t member_id = 0;
  wal::Moment moment{};
  /// A WAL chunk records a new entry within about a second. A base snapshot may be taken any time later.
  bool from_chunk = true;
};

/// The state that a point-in-time recovery restores.
struct PointInTime {
  /// The state to restore. It is empty if the requested time is before all records, by at least one clock.
  std::optional<wal::Moment> before{};
  /// The next recorded state.
  std::optional<wal::Moment> after{};
  /// A warning for the operator if the members' clocks differ by more than two seconds, or if every member that
  /// recorded the time of this state has had its clock set back. Otherwise it is empty.
  std::string uncertainty{};
  /// The (member id, entry index) pairs that the decision depends on. It is final once the input includes all records
  /// of the WAL chunks that contain these entries.
  std::set<std::pair<std::uint64_t, std::uint64_t>> consulted{};
};

/// Finds the state at `time`, in milliseconds since 1970. It is a pure function.
///
/// Each member's clock yields a state, and the earliest one wins: a restore that is too late includes the accident
/// that it should undo. Where a member has no records, as when it was down, those of the others take their place,
/// shifted by the difference between the clocks. A state that two members confirm yields only to a clock that is ahead
/// of both in several records.
PointInTime find_point_in_time(std::vector<TimeRecord> records, std::int64_t time);

}  // namespace etcdpp::archive
