#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>

#include <etcdpp/api/call/caller.h>
#include <etcdpp/mvcc/watch_sink.h>
#include <etcdpp/net/grpc_server.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/usage/lease_holders.h>
#include <etcdpp/usage/ledger.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// Enters the calls of one I/O thread into its usage::Ledger. Each call is counted when it ends. The services add what
/// only they know: users, written keys, messages of streams, and leases.
///
/// Threads: that I/O thread, which also owns this object.
class ThreadUsage {
 public:
  explicit ThreadUsage(net::IoThread& thread) : thread_(thread), ledger_(thread.now(), thread.index()) {}
  static ThreadUsage& of(const net::GrpcCall& call) {
    return static_cast<net::IoThread&>(call.executor()).local<ThreadUsage>();
  }

  /// Follows the connections and leases from now on. `on_congestion` runs after each long wait and each refusal.
  void start(usage::LeaseHolders::Exists lease_exists, std::function<void()> on_congestion);

  /// How the request of a method names the keys that it reads.
  enum class Reads : std::uint8_t { kNothing, kRange, kTxn };
  void count_call(const net::GrpcCall& call, const net::Status& status, const net::SlowCall& summary, Reads reads);
  /// From now on, the connection of `call` counts under the user of `caller`.
  static void note_caller(const net::GrpcCall& call, const Caller& caller) {
    if (caller.known()) of(call).note_user(call, caller.user());
  }

  void count_write(const net::GrpcCall& call, const etcdserverpb::PutRequest& request);
  void count_write(const net::GrpcCall& call, const etcdserverpb::DeleteRangeRequest& request);
  /// A transaction is counted before it is known which branch will run. This counts the writes of its success branch,
  /// or, if that has no writes, those of its failure branch. Returns true if it counted a write.
  bool count_write(const net::GrpcCall& call, const etcdserverpb::TxnRequest& request);
  void count_stream_request(const net::GrpcCall& call, std::size_t bytes);
  void count_stream_response(const net::GrpcCall& call, std::size_t bytes);
  /// The bytes of the response that carries them are counted apart.
  void count_events(const net::GrpcCall& call, std::span<const mvcc::WatchEvent> events);
  void count_wait(const net::GrpcCall& call, base::Duration waited);
  /// The client of `call` has granted or renewed this lease.
  void note_lease(const net::GrpcCall& call, std::int64_t id);

  /// The named account of the call's connection.
  usage::Ledger::Account& account_of(const net::GrpcCall& call) {
    usage::Ledger::Account& account = ledger_.account(call.connection_id(), thread_.now());
    if (!account.client) name(account, call);
    return account;
  }
  usage::Ledger& ledger() { return ledger_; }
  usage::Report report(base::Duration window);

 private:
  void name(usage::Ledger::Account& account, const net::GrpcCall& call);
  void note_user(const net::GrpcCall& call, std::string_view user);
  void count_if_refused(usage::Ledger::Account& account, const net::Status& status);

  net::IoThread& thread_;
  usage::Ledger ledger_;
  base::Random random_{~std::uint64_t{0}};
  std::optional<usage::LeaseHolders> leases_;
  std::function<void()> on_congestion_ = [] {};
};

}  // namespace etcdpp::server
