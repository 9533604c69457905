#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include <etcdpp/raft/types.h>

namespace etcdpp::server {

/// Keeps the leader's log in memory from the index of a snapshot on, until the member to which it is sent has caught up.
/// Otherwise, a large snapshot would be too old when it arrives, and the next one as well.
///
/// Threads: the raft loop. Limit: the log grows by kMostBytes at most. Then the hold ends, and that member will need
/// another snapshot.
class TransferHolds {
 public:
  static constexpr std::uint64_t kMostBytes = std::uint64_t{1} << 30;
  /// Returns the index up to which a member has the log of this leader. It returns nothing if this member does not lead, or
  /// if the other one is gone.
  using Match = std::function<std::optional<raft::Index>(raft::NodeId)>;

  void begin(raft::NodeId to, raft::Index index) { holds_.insert_or_assign(to, Hold{index, appended_}); }
  /// The body has arrived, and has this index; or it was not sent.
  void end(raft::NodeId to, bool sent, raft::Index index);
  void appended(std::uint64_t bytes) { appended_ += bytes; }
  /// Ends the holds of members that are gone, and of those that have installed their snapshot and have the log up to `recent`.
  void release(raft::Index recent, const Match& match);

  /// Returns the index up to which the log may be shortened, when everything up to `wanted` is not needed otherwise.
  /// `given_up` gets the members whose hold has ended because of the limit.
  raft::Index limit(raft::Index wanted, const Match& match, std::vector<raft::NodeId>& given_up);

 private:
  struct Hold {
    raft::Index index;
    std::uint64_t appended_before;
  };
  std::map<raft::NodeId, Hold> holds_;
  std::uint64_t appended_ = 0;
};

}  // namespace etcdpp::server
