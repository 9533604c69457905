#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include <etcdpp/api/call/call_witness.h>
#include <etcdpp/api/call/caller.h>
#include <etcdpp/api/call/detour.h>
#include <etcdpp/api/call/keyring.h>
#include <etcdpp/api/call/methods.h>
#include <etcdpp/auth/checks.h>
#include <etcdpp/auth/errc.h>
#include <etcdpp/auth/state.h>
#include <etcdpp/member/ports/basics.h>
#include <etcdpp/member/ports/cluster.h>
#include <etcdpp/member/ports/memory_budget.h>
#include <etcdpp/member/ports/storage.h>
#include <etcdpp/mvcc/range_reader.h>
#include <etcdpp/net/grpc_server.h>
#include <etcdpp/state/view_auth.h>

namespace etcdpp::server {

/// A reader of a View in which the caller may read what it has asked for. Only the Gate opens one, and the functions
/// that answer with keys need it.
class PermittedReader : public mvcc::RangeReader {
  friend class Gate;
  explicit PermittedReader(mvcc::RangeReader reader) : RangeReader(std::move(reader)) {}
};

/// The only way by which a call reaches a service, whether it comes from HTTP/2, the JSON gateway or a LocalClient. The
/// Gate finds out who calls, and enforces the method's row of kPolicies.
///
/// Rights to keys are judged later: those of a read with the View that answers it, and those of a write by apply. While
/// authentication is off, the Gate costs a call a few loads.
///
/// A call may have to wait here: for the check of a new JWT in another thread, or for one ReadIndex round if its simple
/// token comes from an entry that this member has not applied yet. Limit: such calls keep at most 32 MB; further ones
/// are refused with kTooManyRequests.
///
/// Threads: add the methods before the listeners start. Functions that take a call run in its thread.
class Gate {
 public:
  Gate(net::GrpcServer& server, const Basics& basics, const Cluster& cluster, const Storage& storage, Keyring& keyring)
      : server_(server), basics_(basics), cluster_(cluster), storage_(storage), keyring_(keyring) {}

  using Handler = std::function<void(net::CallRef call, const Caller& caller, std::string_view message)>;
  /// Adds a unary or server-streaming method to the server.
  void serve(Method method, Handler handler);
  template <typename S>
  void serve(Method method, S* service, void (S::*handler)(net::CallRef, const Caller&, std::string_view)) {
    serve(method, [service, handler](net::CallRef call, const Caller& caller, std::string_view message) {
      (service->*handler)(std::move(call), caller, message);
    });
  }
  /// Adds a bidirectional method. As in etcd, any client may open the stream, which uses caller_of() for each message.
  void serve_stream(Method method, net::StreamFactory factory);
  void set_witness(CallWitness* witness) { witness_ = witness; }

  /// Whether authentication is on at this member. Threads: any.
  bool enforced() const { return cluster_.state().auth_enabled.load(std::memory_order_acquire); }
  /// Who makes this call, as of now.
  Caller caller_of(const net::GrpcCall& call) const;
  /// The token of a call. If it has none, data() is null.
  static std::string_view token_of(const net::GrpcCall& call);
  /// Tells the witness that a message of a stream was refused.
  void note_refusal(Method method, const net::GrpcCall& call, const Caller& caller, std::string_view request,
                    const net::Status& status) const;

  /// Returns what `verdict` says of the caller's auth::Identity in `state`. If users have changed since the caller was
  /// resolved, its token is looked up again. While authentication is off, everything passes.
  template <typename Verdict>
  base::Result<> judge(const net::GrpcCall& call, const Caller& caller, const auth::State& state,
                       const Verdict& verdict) const {
    if (!state.enabled()) return {};
    if (caller.revision() == state.revision()) return verdict(caller.identity());
    const Caller renewed = renew(call, caller, state);
    if (renewed.proof() == Caller::Proof::kBadToken) return base::Error(auth::Errc::kInvalidToken);
    return verdict(renewed.identity());
  }
  /// The same for a read. As in etcd, a JWT from a later auth revision may not read.
  template <typename Verdict>
  base::Result<> judge_read(const net::GrpcCall& call, const Caller& caller, const auth::State& state,
                            const Verdict& verdict) const {
    return judge(call, caller, state, [&](auth::Identity who) -> base::Result<> {
      ETCDPP_TRY(verdict(who));
      if (who.revision != 0 && who.revision != state.revision()) return base::Error(auth::Errc::kOldRevision);
      return {};
    });
  }

  /// Opens the newest View, if the caller may read there all that the request names. The transaction must only read.
  base::Result<PermittedReader> open_reader(const net::GrpcCall& call, const Caller& caller,
                                            const etcdserverpb::RangeRequest& request) const;
  base::Result<PermittedReader> open_reader(const net::GrpcCall& call, const Caller& caller,
                                            const etcdserverpb::TxnRequest& request) const;
  /// Whether apply will allow a write, as far as this member knows. If not, the service must do nothing for the request
  /// that tells of its keys or changes the cluster. It proposes it all the same, because this member may lag.
  bool expects_to_allow(const Caller& caller, const etcdserverpb::PutRequest& request) const;
  bool expects_to_allow(const Caller& caller, const etcdserverpb::DeleteRangeRequest& request) const;
  bool expects_to_allow(const Caller& caller, const etcdserverpb::TxnRequest& request) const;

  /// The verdict of the Gate on a method that has this need.
  base::Result<> check(Need need, const Caller& caller) const;
  /// Whether a token that another member has passed on is one of root. Threads: any.
  base::Result<> check_root_token(std::string_view token) const;

 private:
  /// What has to happen before a call can be judged. Several of them are combined as bits.
  enum Wait : unsigned { kNoWait = 0, kSignature = 1, kLeader = 2 };
  struct Route {
    const Policy& policy;
    Handler handler;
  };

  void enter(const Route& route, net::CallRef call, std::string_view message, unsigned waited);
  void pass(const Route& route, net::CallRef call, const Caller& caller, std::string_view message,
            const base::Result<>& verdict) const;
  /// `then` runs in the call's thread, and never during this function.
  void await(Wait wait, const net::GrpcCall& call, std::move_only_function<void(base::Result<>)> then) const;
  static std::string_view without_scheme(std::string_view token);
  /// The same as resolve(), with what this member has applied.
  Caller resolve_now(const net::GrpcCall& call, Wait* wait) const;
  /// Authentication is on. If `wait` is not null, it learns what may still turn a bad token into a good one. Otherwise,
  /// a signature is checked here.
  Caller resolve(const net::GrpcCall& call, std::uint64_t revision, Wait* wait) const;
  Caller resolve_token(std::string_view token, std::uint64_t revision, Wait* wait) const;
  Caller resolve_certificate(const net::GrpcCall& call, std::uint64_t revision) const;
  Caller renew(const net::GrpcCall& call, const Caller& caller, const auth::State& state) const;
  template <typename Request, typename... Leases>
  base::Result<PermittedReader> open_for(const net::GrpcCall& call, const Caller& caller, const Request& request,
                                         const Leases&... leases) const;
  template <typename Request, typename... Leases>
  bool allows(const Caller& caller, const Request& request, const Leases&... leases) const;

  net::GrpcServer& server_;
  const Basics basics_;
  const Cluster cluster_;
  const Storage storage_;
  Keyring& keyring_;
  CallWitness* witness_ = nullptr;
  std::deque<Route> routes_;
  Detour detour_;
  /// Waiting calls may outlive the Gate.
  const std::shared_ptr<MemoryBudget> waiting_bytes_ = std::make_shared<MemoryBudget>(32u << 20);
};

}  // namespace etcdpp::server
