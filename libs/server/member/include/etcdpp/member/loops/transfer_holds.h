#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/logger.h>
#include <etcdpp/member/loops/backlog.h>
#include <etcdpp/raft/storage.h>

namespace etcdpp::server {

/// Keeps the leader's log from the index of a snapshot on, until the member to which it is sent has caught up.
/// Otherwise, a large snapshot would be too old when it arrives, and the next one as well. The entries stay in memory at
/// first, and later only in the segments of the log, from which a Backlog reads them.
///
/// Threads: the raft loop. Limit: if a follower is further behind than Options::most_bytes, or a segment cannot be read,
/// the hold ends with a warning, and that member will need another snapshot.
class TransferHolds final : public raft::CompactedEntries {
 public:
  struct Options {
    Backlog::Segments segments;
    base::Logger& logger;
    /// The log in memory grows by so many bytes for a follower.
    std::uint64_t memory_bytes = 0;
    std::function<std::uint64_t()> most_bytes;
  };
  explicit TransferHolds(Options options) : options_(std::move(options)) {}

  /// Returns the index of the last log entry that the given follower has acknowledged. It returns nothing if the follower
  /// was removed from the cluster, or if the local member is not the leader.
  using Match = std::function<std::optional<raft::Index>(raft::NodeId)>;

  void begin(raft::NodeId to, raft::Index index);
  /// The body has arrived, and has this index; or it was not sent.
  void end(raft::NodeId to, bool sent, raft::Index index);
  void appended(std::uint64_t bytes) { appended_ += bytes; }
  /// Stops keeping entries for each follower that was removed, or that has acknowledged its snapshot and the entry `recent`.
  void release(raft::Index recent, const Match& match);

  /// The caller wants to discard `memory` up to `wanted`. Returns that index, or a lower one if entries stay there for a follower.
  raft::Index limit(raft::Index wanted, const Match& match, raft::Storage& memory);
  std::optional<raft::Term> read(raft::NodeId to, raft::Index previous, std::uint64_t max_bytes, std::vector<raft::Entry>& out) override;

  /// How many of the newest segments contain entries for followers. It is 0 if the log's disk has little room. Threads: any.
  std::size_t segments_to_keep() const;

 private:
  struct Hold {
    raft::Index index;
    std::uint64_t appended_before;
    /// How far the backlog has been sent, and the size of that part.
    raft::Index sent_index = 0;
    std::uint64_t sent_bytes = 0;
    std::optional<Backlog> backlog{};
  };
  void warn_of_another_snapshot(raft::NodeId to, const std::string& why) const;

  const Options options_;
  std::map<raft::NodeId, Hold> holds_;
  std::uint64_t appended_ = 0;
  /// No follower needs this entry, or an earlier one.
  std::atomic<raft::Index> needed_after_ = raft::kNoLimit;
};

}  // namespace etcdpp::server
