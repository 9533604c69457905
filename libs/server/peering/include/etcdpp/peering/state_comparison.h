#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include <etcdpp/raft/types.h>
#include <etcdpp/state/state_sums.h>

namespace etcdpp::server {

/// Finds out whether this member has diverged from the others, although all have applied the same entries.
///
/// It compares how the state sums differ from those of each other member. While both members work correctly, the difference stays
/// the same, whatever it is. If it changes in the same way towards a majority of the cluster, this member is the one that is
/// wrong.
///
/// Threads: one owner. This is pure.
class StateComparison {
 public:
  struct Finding {
    bool self = false;                    ///< This member has diverged from a majority.
    std::vector<raft::NodeId> others{};   ///< These have diverged from a majority to which this member belongs.
    bool unclear = false;                 ///< Some members differ, and there is no majority of equal ones.
  };
  /// `others` are those that have answered, and `members` is the size of the cluster.
  Finding compare(const StateSums::Told& own, const std::map<raft::NodeId, StateSums::Told>& others, std::size_t members);

 private:
  struct Known {
    std::uint64_t own_epoch;
    std::uint64_t epoch;
    std::uint64_t difference;
  };
  std::map<raft::NodeId, Known> known_;
};

}  // namespace etcdpp::server
