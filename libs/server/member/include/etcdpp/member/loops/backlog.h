#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/raft/storage.h>
#include <etcdpp/wal/segment_stream.h>

namespace etcdpp::server {

/// The entries that one follower still needs, and that the leader has only in the segments of its log.
///
/// Segments also contain entries that a later leader has replaced. A backlog therefore notes the terms of the applied
/// entries before they leave the memory, and takes only records with these terms. In raft, index and term identify an
/// entry.
///
/// Threads: the raft loop, which never waits for the disk: another thread reads ahead. Memory: three times kReadBytes.
class Backlog {
 public:
  static constexpr std::uint64_t kReadBytes = 4U << 20;

  struct Segments {
    base::Env& env;
    std::string directory;
    /// Runs a read in another thread, or drops it. If this is empty, the caller's thread reads.
    std::function<void(std::move_only_function<void()>)> run_slowly{};
  };
  explicit Backlog(Segments segments) : segments_(std::move(segments)) {}

  /// Adds the entries up to `last`, which must be applied. Call it before each compaction of `memory`.
  void extend(raft::Storage& memory, raft::Index last);

  /// As raft::CompactedEntries::read(). The error is kCompacted for an entry outside of the backlog, or that of a
  /// segment which is damaged or has been purged.
  base::Result<raft::Term> read(raft::Index previous, std::uint64_t max_bytes, std::vector<raft::Entry>& out);

 private:
  /// The first index of each term, and that term.
  using Terms = std::map<raft::Index, raft::Term>;
  struct Reading;

  base::Result<> take_reading();
  void begin_reading();

  const Segments segments_;
  Terms terms_;
  raft::Index last_ = 0;

  /// The entries that have been read ahead. They end before `next_`, whose record is found from `position_` on.
  std::deque<raft::Entry> ready_;
  std::uint64_t ready_bytes_ = 0;
  raft::Index next_ = 0;
  std::optional<wal::LogPosition> position_;
  std::shared_ptr<Reading> reading_;
};

}  // namespace etcdpp::server
