#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <unordered_map>

#include <etcdserverpb/rpc.pb.h>

#include <etcdpp/base/guarded.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/state/member_state.h>

#include <etcdpp/api/call/caller.h>
#include <etcdpp/api/call/local_client.h>
#include <etcdpp/member/ports/memory_budget.h>

namespace etcdpp::server {

class OperationRegistry;

/// Ends a call of Lock or Election. As in etcd, the code is UNKNOWN whatever has failed, and only the text differs.
void refuse_as_unknown(net::GrpcCall& call, const base::Error& error);

/// The base class of a lock or election request that takes several steps, and of the cleanup after one. It reads,
/// writes and watches keys with the caller's permissions.
///
/// Threads: the I/O thread of the call. Ownership: OperationRegistry owns it. After end(), only OnLateResponse
/// callbacks run.
class Operation : public std::enable_shared_from_this<Operation>, private net::Timer {
 public:
  Operation(OperationRegistry& operations, net::CallRef call, const Caller& caller);

 protected:
  using Answer = base::Result<etcdserverpb::TxnResponse>;
  using OnLateResponse = std::function<void(const etcdserverpb::TxnResponse&)>;

  /// Constructs a follow-up operation that has no call. It inherits the identity and the memory budget of `parent`,
  /// which must pass it to launch(). Its writes bypass admission control, so launch it only when the write that it
  /// undoes has been applied.
  struct After {
    const Operation& parent;
  };
  explicit Operation(After after);
  void launch(const std::shared_ptr<Operation>& successor);

  virtual void begin() = 0;
  virtual void on_cancelled() {}

  /// Sends an idempotent transaction. While the cluster has no leader or is overloaded, it is retried: up to the
  /// request timeout if a client waits, and for a minute otherwise. Only one transaction may be in flight.
  ///
  /// An abandoned attempt may still be applied. If that happens within a minute, `on_late` gets its response. It also
  /// gets a response that arrives after end().
  void send(etcdserverpb::TxnRequest request, Done<etcdserverpb::TxnResponse> then, OnLateResponse on_late = nullptr);
  /// `on_events` gets the responses with events. If the watch fails or is compacted, `on_lost` runs a little later.
  [[nodiscard]] LocalWatch watch(const etcdserverpb::WatchCreateRequest& request,
                                 std::move_only_function<void(const etcdserverpb::WatchResponse&)> on_events,
                                 std::move_only_function<void()> on_lost);

  /// Null once the call has been answered or cancelled.
  net::GrpcCall* call() const { return call_ ? &*call_ : nullptr; }
  /// These two do nothing without a call.
  void reply(std::string response);
  void refuse(const base::Error& error);
  void end();

  /// Makes a callback that keeps this object alive while it runs, and does nothing after end().
  template <typename Function>
  auto while_alive(Function function) {
    return [weak = weak_from_this(), function = std::move(function)](auto... arguments) mutable {
      if (const auto self = weak.lock(); self && !self->ended_) function(std::move(arguments)...);
    };
  }

 private:
  friend class OperationRegistry;
  void attempt();
  void on_answer(std::uint64_t transaction, Answer answer, const OnLateResponse& on_late);
  /// Retries or abandons an attempt that has an OnLateResponse, because the Proposer waits a full minute for those.
  void check_attempt();
  bool has_time() const;
  void conclude(Answer answer);
  bool is_transient(const base::Error& error) const;
  void after_pause(std::move_only_function<void()> step);
  void on_timer() override;

  OperationRegistry& operations_;
  net::IoThread& thread_;
  Origin origin_;
  net::CallRef call_;
  std::shared_ptr<MemoryBudget::Share> share_;
  etcdserverpb::TxnRequest request_;
  Done<etcdserverpb::TxnResponse> then_;
  OnLateResponse on_late_;
  std::uint64_t concluded_ = 0;  // the number of transactions
  base::Instant sent_at_{};
  std::uint64_t term_of_attempt_ = 0;
  std::size_t awaited_ = 0;  // pending attempts with an OnLateResponse, which keep this object alive
  std::move_only_function<void()> paused_;
  bool ended_ = false;
};

/// Owns the operations of a member, and limits their memory.
///
/// Threads: the I/O threads. Destroy it after they have stopped.
class OperationRegistry {
 public:
  /// About 16,000 calls with short names fit. One more is refused with "too many requests".
  static constexpr std::size_t kBytes = 128 << 20;
  static constexpr std::size_t kBytesPerOperation = 8 << 10;

  OperationRegistry(const LocalClient& client, const MemberState& member, base::Duration request_timeout)
      : client_(client), member_(member), request_timeout_(request_timeout) {}
  /// Call this for each I/O thread before the first call.
  void add_thread(net::IoThread& thread) { threads_[&thread] = &thread; }

  /// `request_bytes` is the length of the name and the value in the call.
  void start(const std::shared_ptr<Operation>& operation, std::size_t request_bytes);

 private:
  friend class Operation;
  void add(const std::shared_ptr<Operation>& operation);
  void remove(const Operation& operation);

  const LocalClient& client_;
  const MemberState& member_;
  const base::Duration request_timeout_;
  std::unordered_map<const net::Executor*, net::IoThread*> threads_;
  MemoryBudget budget_{kBytes};
  std::mutex mutex_;
  std::unordered_map<const Operation*, std::shared_ptr<Operation>> running_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::server
