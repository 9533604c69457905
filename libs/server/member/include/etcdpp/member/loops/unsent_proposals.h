#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/raft/node.h>
#include <etcdpp/state/entry/entry_decoder.h>
#include <etcdpp/state/waiters.h>

namespace etcdpp::server {

/// The proposals of this member that raft has addressed to a leader, and that have come back from the transport
/// before any byte of them left. They wait here for the next leader, or for another attempt at the next tick. No other
/// member has a copy, so none of them is applied twice.
///
/// Threads: the raft loop. Limits: a proposal is kept only while somebody waits for its answer. Beyond kMaxBytes,
/// proposals are refused.
class UnsentProposals {
 public:
  static constexpr std::size_t kMaxBytes = 64U << 20;

  /// `tick` is the time between two ticks of raft.
  UnsentProposals(Waiters& waiters, base::Duration tick) : waiters_(waiters), tick_(tick) {}

  /// Keeps the entries of a MsgProp. Returns the request ids of those that do not fit, which the caller must answer.
  [[nodiscard]] std::vector<std::uint64_t> keep(const std::vector<raft::Entry>& entries);
  /// Removes all, and returns those that are still wanted. They count as proposed at `now`.
  std::vector<raft::Proposal> take(base::Instant now);

 private:
  /// The id of the request in the entry, or 0.
  std::uint64_t request_id(const raft::Entry& entry);

  Waiters& waiters_;
  const base::Duration tick_;
  EntryDecoder decoder_;
  std::vector<raft::Proposal> kept_;
  std::size_t bytes_ = 0;
};

}  // namespace etcdpp::server
