#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include <etcdpp/base/clock.h>

namespace etcdpp::server {

/// Decides which clients get a snapshot at the same time, and which ones lose it.
///
/// A client has a place until it has taken everything. It loses its place if it takes nothing for kStalled, or after
/// kLongest for each kBytesInLongest of the database, because the database cannot reuse pages meanwhile.
/// If all places are taken, new clients wait, and a client that takes nothing loses its place to them after only kIdle.
/// The newest client gets the next place: if there are too many, those that have waited longest have most likely
/// given up.
///
/// Pure: the time is an argument. Threads: one at a time.
class SnapshotPlaces {
 public:
  static constexpr std::size_t kMost = 16;
  static constexpr std::size_t kMostWaiting = 256;
  static constexpr base::Duration kStalled = std::chrono::seconds(30);
  static constexpr base::Duration kIdle = std::chrono::seconds(1);
  static constexpr base::Duration kLongest = std::chrono::hours(1);
  static constexpr std::uint64_t kBytesInLongest = std::uint64_t{2} << 30;
  static constexpr base::Duration kLongestWait = std::chrono::seconds(30);

  using Id = std::uint64_t;
  enum class Why { kStalled, kOthersWait, kTooLong, kNoPlace };
  struct Verdicts {
    std::vector<Id> begin;
    std::vector<std::pair<Id, Why>> end;  // these clients are then forgotten
  };

  /// A new client asks for a snapshot. The ids must increase.
  void come(Id id, base::Instant now) { waiting_[id] = now; }
  /// The client has taken something, or there was nothing to take.
  void taking(Id id, base::Instant now);
  void leave(Id id);
  /// The decisions at this time. Call it after each change, and from time to time.
  Verdicts decide(base::Instant now, std::uint64_t database_bytes = 0);

 private:
  struct Place {
    base::Instant deadline;
    base::Instant taken_at;
  };
  std::map<Id, Place> places_;
  std::map<Id, base::Instant> waiting_;  // with the time when they came
};

}  // namespace etcdpp::server
