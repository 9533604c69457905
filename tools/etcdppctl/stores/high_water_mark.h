#pragma once

#include <cstdint>
#include <string>

#include <etcdpp/recovery/history.h>

#include "past_sources.h"

namespace etcdpp::ctl {

/// The terms that a restore chooses are multiples of this.
inline constexpr raft::Term kTermMargin = 1'000'000;
/// Members drop messages that are 2^40 terms ahead of them, so nobody could join a cluster that started much higher.
inline constexpr std::int64_t kMaxRestoredTerm = std::int64_t{1} << 39;

/// The highest revision and Raft term in any timeline of a restore's sources. Clients may have seen them, so the
/// restored cluster starts above them, with a margin for what was not archived. The results depend on no clock.
class HighWaterMark {
 public:
  /// Call this before choosing a timeline or fetching, because both remove entries from `sources`.
  void add(PastSources& sources);
  /// Adds the data directories and snapshots, once they have been read.
  void add(const recovery::History& history);

  std::int64_t revision() const { return revision_; }
  /// The value of --bump-revision that takes the revision `restored` to a billion above the mark.
  std::uint64_t bump_from(std::int64_t restored) const;
  /// The flags that ask for that bump.
  std::string bump_flags(std::int64_t restored) const;
  /// A term at least a million above the mark. It is rounded, so that the members still get the same term if the old
  /// cluster holds an election between their restores.
  raft::Term next_term() const;

 private:
  std::int64_t revision_ = 0;
  raft::Term term_ = 0;
  /// The name of a base snapshot has no term, so a timeline without WAL chunks may hide an earlier restore's raise.
  std::uint64_t timelines_without_term_ = 0;
};

}  // namespace etcdpp::ctl
