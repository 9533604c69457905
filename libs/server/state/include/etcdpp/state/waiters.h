#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <vector>

#include <google/protobuf/message_lite.h>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/executor.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/base/result.h>

namespace etcdpp::server {

struct UnreadAnswer;

/// The answer to an applied request. Its header has no ids and no term yet; the service that sends it adds them.
struct ResponseMessage : std::unique_ptr<google::protobuf::MessageLite> {
  using std::unique_ptr<google::protobuf::MessageLite>::unique_ptr;
  /// Set instead of the message if the answer is long. A reader then gets the rows, so that apply does not have to (see
  /// long_answer.h).
  std::shared_ptr<UnreadAnswer> unread;
};

/// Delivers an answer. It runs exactly once, in the home executor of whoever asked.
template <typename T>
using Done = std::move_only_function<void(base::Result<T>)>;

/// A client, or a part of the member, that waits for a proposal.
struct Waiter {
  Done<ResponseMessage> done;
  base::Executor* home = nullptr;
  base::Instant deadline{};
  /// When the proposal was last given to raft. While it waits in UnsentProposals, this is the end of time.
  base::Instant proposed_at{};
  /// The size of the proposal.
  std::size_t bytes = 0;
  /// Until this time, neither the deadline nor the loss of a leader ends the wait (see WriteOptions::patience).
  base::Instant kept_until{};
};

/// Knows who must be answered when the entry with a request id has been applied (hop 13 of a Put).
///
/// Threads: any. A mutex is held for a single lookup. Limit: one waiter per proposal. Admission control and the raft inbox
/// (see Proposer) limit the proposals.
class Waiters {
 public:
  /// Returns false if the id is in use. The ids come from RequestIdGenerator, so this means that the clock is wrong.
  bool add(std::uint64_t id, Waiter waiter);
  bool waits(std::uint64_t id) const;
  std::optional<Waiter> take(std::uint64_t id);
  /// Removes and returns the waiters whose deadline has passed.
  std::vector<Waiter> take_expired(base::Instant now);
  /// Removes and returns the waiters whose proposals were given to raft until this time.
  std::vector<Waiter> take_proposed_until(base::Instant time);
  std::vector<Waiter> take_all();
  /// Returns the deadline of the waiter, or nothing if nobody waits.
  std::optional<base::Instant> set_proposed_at(std::uint64_t id, base::Instant time);
  std::size_t size() const;
  /// The sum of their Waiter::bytes.
  std::size_t bytes() const;

 private:
  struct Shard {
    mutable std::mutex mutex;
    std::unordered_map<std::uint64_t, Waiter> by_id ETCDPP_GUARDED_BY(mutex);
    std::size_t bytes ETCDPP_GUARDED_BY(mutex) = 0;
  };
  std::vector<Waiter> take_until(base::Instant Waiter::*field, base::Instant time);
  Shard& shard(std::uint64_t id) { return shards_[id % shards_.size()]; }
  const Shard& shard(std::uint64_t id) const { return shards_[id % shards_.size()]; }

  std::array<Shard, 16> shards_;
};

/// Collects the answers of one pass of a loop, sorted by the executor that must deliver them.
///
/// Threads: one owner. flush() wakes each executor once.
class AnswerBatch {
 public:
  void add(base::Executor* home, base::Task task);
  void answer(Waiter waiter, base::Result<ResponseMessage> result);
  void flush();
  bool empty() const { return batches_.empty(); }

 private:
  std::vector<std::pair<base::Executor*, std::vector<base::Task>>> batches_;
};

}  // namespace etcdpp::server
