// Admits calls, and judges their callers. gate_callers.cc finds out who they are.
#include <etcdpp/api/call/gate.h>

#include <string>

#include <etcdpp/api/call/status_map.h>
#include <etcdpp/base/assert.h>
#include <etcdpp/state/errc.h>

#include "local_call.h"
#include "thread_usage.h"

namespace etcdpp::server {

namespace {

/// The request of a call that waits in the Gate.
struct WaitingRequest {
  std::shared_ptr<MemoryBudget> budget;
  MemoryBudget::Share memory;
  std::string bytes;
};

/// About how much memory a waiting call needs beside its request.
constexpr std::size_t kWaitingCallBytes = 1024;

}  // namespace

void Gate::serve(Method method, Handler handler) {
  const Policy& policy = method.policy();
  ETCDPP_ASSERT(policy.kind != net::MethodKind::kBidiStream, "this method needs serve_stream()");
  const Route& route = routes_.emplace_back(Route{policy, std::move(handler)});
  const auto entrance = [this, &route](net::CallRef call, std::string_view message) {
    enter(route, std::move(call), message, kNoWait);
  };
  if (policy.kind == net::MethodKind::kUnary) {
    server_.unary(std::string(policy.path), entrance);
  } else {
    server_.server_stream(std::string(policy.path), entrance);
  }
}

void Gate::serve_stream(Method method, net::StreamFactory factory) {
  const Policy& policy = method.policy();
  ETCDPP_ASSERT(policy.kind == net::MethodKind::kBidiStream && policy.need == Need::kRights,
                "a bidirectional stream judges each of its messages itself");
  server_.bidi_stream(std::string(policy.path), [this, factory = std::move(factory)](net::GrpcCall& call) {
    Wait wait = kNoWait;
    ThreadUsage::note_caller(call, resolve_now(call, &wait));
    if (wait != kNoWait) {
      call.pause_receiving(true);
      await(wait, call, [call = call.ref()](const base::Result<>& ready) {
        if (call->done()) return;
        if (!ready) return call->finish(status_of(ready.error()));
        call->pause_receiving(false);
      });
    }
    return factory(call);
  });
}

void Gate::enter(const Route& route, net::CallRef call, std::string_view message, unsigned waited) {
  if (const DiskStatus disk = cluster_.state().disk;
      disk.stalled() && disk.quorum_has_more && !Detour::spares(route.policy.path, disk.local_refusal()))
    return call->finish(detour_.answer(route.policy.path, message, !call->metadata("client-api-version").empty(),
                                       call->executor().now(), disk.local_refusal()));
  const Need need = route.policy.need;
  Wait wait = kNoWait;
  Caller caller = need == Need::kNothing ? Caller() : resolve_now(*call, waited & kSignature ? nullptr : &wait);
  if (route.policy.effect == Effect::kWrite) {
    if (const auto* const local = dynamic_cast<const LocalCall*>(&*call))
      caller.write_options_ = local->origin().write_options;
  }
  const base::Result<> verdict = check(need, caller);
  if (!verdict && need == Need::kRootNow && caller.proof() != Caller::Proof::kBadToken) wait = kLeader;
  if (wait == kNoWait || (waited & wait) != 0) return pass(route, std::move(call), caller, message, verdict);

  WaitingRequest request{waiting_bytes_, waiting_bytes_->take(message.size() + kWaitingCallBytes), {}};
  if (!request.memory) return pass(route, std::move(call), caller, message, base::Error(Errc::kTooManyRequests));
  request.bytes = message;
  const net::GrpcCall& waiting = *call;
  await(wait, waiting,
        [this, &route, call = std::move(call), caller, request = std::move(request),
         waited = waited | wait](const base::Result<>& ready) mutable {
          if (call->done()) return;
          if (!ready) return pass(route, std::move(call), caller, request.bytes, ready);
          enter(route, std::move(call), request.bytes, waited);
        });
}

void Gate::pass(const Route& route, net::CallRef call, const Caller& caller, std::string_view message,
                const base::Result<>& verdict) const {
  // Locks and elections go on in local calls, which would name the connection without its user agent.
  if (route.policy.path.starts_with("/v3")) ThreadUsage::of(*call).account_of(*call);
  ThreadUsage::note_caller(*call, caller);
  if (witness_) {
    const bool local = dynamic_cast<const LocalCall*>(&*call) != nullptr;
    call = witness_->on_call(std::move(call), route.policy, caller, message, local);
  }
  if (!verdict) return call->finish(status_of(verdict.error()));
  route.handler(std::move(call), caller, message);
}

void Gate::await(Wait wait, const net::GrpcCall& call, std::move_only_function<void(base::Result<>)> then) const {
  net::Executor& home = call.executor();
  if (wait == kLeader)
    return cluster_.read_indexer().request(std::move(then), home, home.now() + basics_.config.request_timeout());
  // The verdict stays in the cache of the Jwt.
  auto verify = [jwt = keyring_.jwt(), token = std::string(token_of(call))] { jwt->verify(token, 0); };
  keyring_.run(credentials::SlowWork::Lane::kVerifying, std::move(verify), home, std::move(then));
}

void Gate::note_refusal(Method method, const net::GrpcCall& call, const Caller& caller, std::string_view request,
                        const net::Status& status) const {
  if (witness_) witness_->on_refused(call, method.policy(), caller, request, status);
}

base::Result<> Gate::check(Need need, const Caller& caller) const {
  if (need == Need::kNothing || need == Need::kRights || !enforced()) return {};
  if (caller.proof() == Caller::Proof::kBadToken) return base::Error(auth::Errc::kInvalidToken);
  if (need == Need::kAnyone) return {};
  if (!caller.known()) return base::Error(auth::Errc::kUserEmpty);
  if (need == Need::kUser) return {};
  const mvcc::ViewRef view = storage_.views().current();
  return auth_of(*view).check_root(caller.user());
}

base::Result<> Gate::check_root_token(std::string_view token) const {
  const std::uint64_t revision = cluster_.state().auth_revision.load(std::memory_order_acquire);
  return check(Need::kRoot, token.empty() ? Caller() : resolve_token(without_scheme(token), revision, nullptr));
}

template <typename Request, typename... Leases>
base::Result<PermittedReader> Gate::open_for(const net::GrpcCall& call, const Caller& caller, const Request& request,
                                             const Leases&... leases) const {
  ETCDPP_ASSIGN(mvcc::RangeReader reader, mvcc::RangeReader::open(storage_.views()));
  const auth::State& state = auth_of(reader.view());
  const auto verdict = [&](auth::Identity who) { return auth::check(state, who, request, leases...); };
  ETCDPP_TRY(judge_read(call, caller, state, verdict));
  return PermittedReader(std::move(reader));
}

base::Result<PermittedReader> Gate::open_reader(const net::GrpcCall& call, const Caller& caller,
                                                const etcdserverpb::RangeRequest& request) const {
  return open_for(call, caller, request);
}

base::Result<PermittedReader> Gate::open_reader(const net::GrpcCall& call, const Caller& caller,
                                                const etcdserverpb::TxnRequest& request) const {
  return open_for(call, caller, request, auth::AllKeysOfLease());
}

template <typename Request, typename... Leases>
bool Gate::allows(const Caller& caller, const Request& request, const Leases&... leases) const {
  if (!enforced()) return true;
  const mvcc::ViewRef view = storage_.views().current();
  return auth::check(auth_of(*view), caller.identity(), request, leases...).has_value();
}

bool Gate::expects_to_allow(const Caller& caller, const etcdserverpb::PutRequest& request) const {
  return allows(caller, request, auth::AllKeysOfLease());
}

bool Gate::expects_to_allow(const Caller& caller, const etcdserverpb::DeleteRangeRequest& request) const {
  return allows(caller, request);
}

bool Gate::expects_to_allow(const Caller& caller, const etcdserverpb::TxnRequest& request) const {
  return allows(caller, request, auth::AllKeysOfLease());
}

}  // namespace etcdpp::server
