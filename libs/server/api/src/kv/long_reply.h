#pragma once

#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>

#include <etcdpp/api/kv/range_answer.h>
#include <etcdpp/mvcc/range_reader.h>
#include <etcdpp/net/grpc_call.h>
#include <etcdpp/query/long_answer.h>

namespace etcdpp::server {

/// Answers a call that needs more reads than its own thread may do. First, the `reader` thread determines the answer
/// and its length, in slices. Then the bytes are produced while the client takes them, which needs no place
/// in the ReadScheduler. Load only delays an answer; it never causes an error.
///
/// If a list of rows must be sorted, its memory comes from the shared budget. If a client hardly reads while others
/// wait for memory, it loses its list, which is made again when the client continues.
///
/// Threads: start() in the call's thread. The object keeps itself alive. It moves between the two threads, and belongs
/// to one at a time. Errors end the call. An answer that is too large for gRPC is an error, too (RESOURCE_EXHAUSTED).
class LongReply final : public LongRead, public std::enable_shared_from_this<LongReply> {
 public:
  struct How {
    HeaderWriter header;
    /// The answer is the only chunk of a RangeStream (see chunk_frame).
    bool as_chunk = false;
    /// The request has already changed the state, so an error must say so.
    bool applied = false;
    /// Called when the answer begins, or the call is refused.
    std::function<void(bool success)> count = [](bool) {};
    /// The memory of the request itself.
    MemoryBudget::Share memory{};
  };
  /// Determines in slices what to read, for requests with long comparisons. If the result is empty, it is called again.
  using Plan = std::move_only_function<base::Result<std::optional<UnreadAnswer>>(const mvcc::RangeReader& reader, std::size_t budget)>;

  static void start(RangeShared& shared, net::GrpcCall& call, UnreadAnswer unread, How how);
  /// `keys` is the estimate for ReadJob::keys.
  static void start(RangeShared& shared, net::GrpcCall& call, Plan plan, std::uint64_t keys, How how);

 private:
  class Producer;
  enum class Next : unsigned char { kAgain, kMemory, kReady };

  LongReply(RangeShared& shared, net::GrpcCall& call, std::uint64_t keys, How how);
  void begin();
  void enqueue();
  // Runs in the reader thread.
  bool run_slice() override;
  void on_dropped() override;
  void wait_for_memory();
  void return_home(base::Result<> outcome);
  base::Result<Next> step();
  // Runs in the call's thread.
  void ready(const base::Result<>& outcome);
  void send();
  net::Status explain(net::Status cause) const;
  void refuse(net::Status status);
  base::Result<> append(const mvcc::RangeReader& reader, std::string& out);
  void trim_idle_list();
  void end();

  RangeShared& shared_;
  net::Executor& home_;
  net::CallRef call_;  // only used and released in its own thread
  const How how_;
  const std::uint64_t connection_;
  const std::uint64_t keys_;
  base::Instant late_at_;

  Plan plan_;
  std::optional<LongAnswer> answer_;
  bool measured_ = false;
  bool in_memory_lane_ = false;  // ReadJob::needs_memory of the current job
  bool lacks_memory_ = false;
  MemoryBudget::Share share_;

  // Only the call's thread uses this.
  bool sending_ = false;
  bool choosing_ = false;
  std::optional<base::Error> failed_;  // if the message had begun
  std::size_t rows_at_last_look_ = 0;
};

/// gRPC's limit for a message, and etcd's text for a larger one.
inline constexpr std::uint64_t kLargestMessage = std::numeric_limits<std::int32_t>::max();
net::Status too_large(std::uint64_t length);

}  // namespace etcdpp::server
