// The part of the Gate that finds out who calls: by a token, else by a certificate.
#include <etcdpp/api/call/gate.h>

#include <optional>
#include <string>

#include <etcdpp/base/utf8.h>

#include "local_call.h"
#include "thread_usage.h"

namespace etcdpp::server {

std::string_view Gate::token_of(const net::GrpcCall& call) {
  const std::string_view token = call.metadata("token");
  return without_scheme(token.data() ? token : call.metadata("authorization"));
}

std::string_view Gate::without_scheme(std::string_view token) {
  constexpr std::string_view kScheme = "Bearer ";
  return token.starts_with(kScheme) ? token.substr(kScheme.size()) : token;
}

Caller Gate::caller_of(const net::GrpcCall& call) const {
  Caller caller = resolve_now(call, nullptr);
  ThreadUsage::note_caller(call, caller);
  return caller;
}

Caller Gate::resolve_now(const net::GrpcCall& call, Wait* wait) const {
  // The revision is read before the token is looked up. Apply drops tokens before it raises the revision, so a dropped
  // token never gets the new one.
  const std::uint64_t revision = cluster_.state().auth_revision.load(std::memory_order_acquire);
  if (enforced()) return resolve(call, revision, wait);
  // If there are users, authentication may be on when a write is applied. As in etcd, a certificate is then good
  // enough.
  return revision > 1 && !token_of(call).data() ? resolve_certificate(call, revision) : Caller();
}

Caller Gate::resolve(const net::GrpcCall& call, std::uint64_t revision, Wait* wait) const {
  if (const std::string_view token = token_of(call); token.data()) return resolve_token(token, revision, wait);
  const auto* const local = dynamic_cast<const LocalCall*>(&call);
  if (!local) return resolve_certificate(call, revision);
  const Caller& caller = local->origin().caller;
  if (!caller.known() || caller.proof() == Caller::Proof::kSignedToken) return caller;
  return {Caller::Proof::kEarlierCall, caller.user(), revision};
}

Caller Gate::resolve_token(std::string_view token, std::uint64_t revision, Wait* wait) const {
  if (credentials::SimpleTokens* const tokens = keyring_.simple_tokens()) {
    const std::uint64_t applied = cluster_.state().applied.load(std::memory_order_acquire);
    if (auto user = tokens->user_of(token, basics_.clock.now()))
      return {Caller::Proof::kSimpleToken, *std::move(user), revision};
    if (wait && credentials::SimpleTokens::entry_of(token).value_or(0) > applied) *wait = kLeader;
  } else if (credentials::Jwt* const jwt = keyring_.jwt().get()) {
    const std::int64_t now = basics_.clock.wall_milliseconds() / 1000;
    std::optional<credentials::Claims> claims;
    if (!wait) {
      claims = jwt->verify(token, now);
    } else if (!jwt->recall(token, now, claims)) {
      *wait = kSignature;
    }
    if (claims) return {Caller::Proof::kSignedToken, std::move(claims->user), claims->revision};
  }
  return {Caller::Proof::kBadToken, {}, 0};
}

Caller Gate::resolve_certificate(const net::GrpcCall& call, std::uint64_t revision) const {
  const net::TlsPeer* const peer = basics_.config.client_tls.client_cert_auth ? call.tls_peer() : nullptr;
  // A gateway in another process has a certificate of its own, and marks its calls. No member could decode an entry
  // whose user is not UTF-8.
  if (!peer || !peer->verified || call.metadata("grpcgateway-accept").data() || !base::is_utf8(peer->common_name))
    return {};
  return {Caller::Proof::kCertificate, peer->common_name, revision};
}

Caller Gate::renew(const net::GrpcCall& call, const Caller& caller, const auth::State& state) const {
  switch (caller.proof()) {
    case Caller::Proof::kBadToken:
    case Caller::Proof::kSignedToken:
      return caller;
    case Caller::Proof::kEarlierCall:
      return {caller.proof(), caller.user(), state.revision()};
    case Caller::Proof::kNone:
    case Caller::Proof::kSimpleToken:
    case Caller::Proof::kCertificate:
      break;
  }
  return resolve(call, state.revision(), nullptr);
}

}  // namespace etcdpp::server
