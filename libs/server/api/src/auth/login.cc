#include <etcdpp/api/auth/login.h>

#include <atomic>
#include <cstdint>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/credentials/passwords.h>
#include <etcdpp/state/errc.h>

#include <etcdserverpb/raft_internal.pb.h>

namespace etcdpp::server {

/// It belongs to the call's thread, or to a job of the pool while that runs.
struct Login::Attempt {
  std::string user;
  std::string password;
  /// The hash against which the password is checked, and an auth revision at which the user had it.
  std::string hash;
  std::uint64_t revision = 0;
  bool matches = false;
  base::Result<std::string> signed_token;
  /// The client has gone, so the pool need not work for it.
  std::atomic<bool> abandoned = false;
};

void Login::add_methods() {
  gate_.serve("/etcdserverpb.Auth/Authenticate", this, &Login::authenticate);
}

void Login::authenticate(net::CallRef call, const Caller&, std::string_view message) {
  etcdserverpb::AuthenticateRequest request;
  if (!parse_request(request, message, *call)) return;
  const auto attempt = std::make_shared<Attempt>();
  attempt->user = request.name();
  attempt->password = request.password().substr(0, credentials::kLongestPassword);
  call->set_on_cancelled([attempt](net::CancelReason) { attempt->abandoned = true; });
  if (files_deleted()) return check_password(std::move(call), attempt);
  when_linearizable(std::move(call), [this, attempt](net::GrpcCall& ready) { check_password(ready.ref(), attempt); });
}

void Login::check_password(net::CallRef call, const Shared& attempt) {
  {
    const mvcc::ViewRef view = storage_.views().current();
    const auth::State& state = auth_of(*view);
    if (!state.enabled()) return refuse(*call, base::Error(auth::Errc::kNotEnabled));
    const authpb::User* const user = state.user(attempt->user);
    if (!user) return turn_down(*call, *attempt, auth::Errc::kAuthenticationFailed);
    if (user->options().no_password()) return turn_down(*call, *attempt, auth::Errc::kNoPasswordUser);
    attempt->hash = user->password();
  }
  if (keyring_.login_cache()->contains(attempt->password, attempt->hash)) return issue_token(std::move(call), attempt);

  auto work = [attempt, cache = keyring_.login_cache()] {
    // When many clients of one user start together, the first one fills the cache for those behind it.
    attempt->matches = cache->contains(attempt->password, attempt->hash) ||
                       (!attempt->abandoned && credentials::password_matches(attempt->password, attempt->hash));
    if (attempt->matches) cache->add(attempt->password, attempt->hash);
  };
  net::Executor& home = call->executor();
  keyring_.run(credentials::SlowWork::Lane::kLogin, std::move(work), home,
               [this, call = std::move(call), attempt](const base::Result<>& ran) mutable {
                 if (call->done()) return;
                 if (!ran) return refuse(*call, ran.error());
                 if (!attempt->matches) return turn_down(*call, *attempt, auth::Errc::kAuthenticationFailed);
                 issue_token(std::move(call), attempt);
               });
}

bool Login::still_holds(Attempt& attempt) const {
  const mvcc::ViewRef view = storage_.views().current();
  const auth::State& state = auth_of(*view);
  const authpb::User* const user = state.user(attempt.user);
  attempt.revision = state.revision();
  return state.enabled() && user && user->password() == attempt.hash;
}

void Login::issue_token(net::CallRef call, const Shared& attempt) {
  if (!still_holds(*attempt)) return check_password(std::move(call), attempt);
  if (files_deleted()) {
    const mvcc::ViewRef view = storage_.views().current();
    if (!auth_of(*view).check_root(attempt->user)) return refuse(*call, base::Error(Errc::kFilesDeleted));
    if (keyring_.simple_tokens()) return issue_local_token(*call, *attempt);
  }
  if (keyring_.jwt()) return sign_token(std::move(call), attempt);
  if (keyring_.simple_tokens()) return propose_token(std::move(call), attempt);
  refuse(*call, base::Error(auth::Errc::kAuthenticationFailed));
}

void Login::sign_token(net::CallRef call, const Shared& attempt) {
  auto work = [attempt, jwt = keyring_.jwt(), now = basics_.clock.wall_milliseconds() / 1000] {
    if (!attempt->abandoned) attempt->signed_token = jwt->sign({attempt->user, attempt->revision}, now);
  };
  net::Executor& home = call->executor();
  keyring_.run(credentials::SlowWork::Lane::kSigning, std::move(work), home,
               [this, call = std::move(call), attempt](const base::Result<>& ran) mutable {
                 if (call->done()) return;
                 if (!ran) return refuse(*call, ran.error());
                 if (!attempt->signed_token) return refuse(*call, attempt->signed_token.error());
                 if (!still_holds(*attempt)) return check_password(std::move(call), attempt);
                 etcdserverpb::AuthenticateResponse response;
                 *response.mutable_header() = header(storage_.views().revision());
                 response.set_token(*attempt->signed_token);
                 reply(*call, response);
               });
}

void Login::propose_token(net::CallRef call, const Shared& attempt) {
  etcdserverpb::InternalAuthenticateRequest request;
  request.set_name(attempt->user);
  request.set_simple_token(credentials::SimpleTokens::new_prefix());
  propose_then(std::move(call), Caller::nobody(), RequestField::kAuthenticate, request.SerializeAsString(),
               [this, attempt](net::GrpcCall& answered, base::Result<ResponseMessage> applied) {
                 if (answered.done()) return;
                 if (!applied) return refuse(answered, applied.error());
                 if (!still_holds(*attempt)) return check_password(answered.ref(), attempt);
                 auto& response = static_cast<etcdserverpb::AuthenticateResponse&>(**applied);
                 complete(*response.mutable_header());
                 reply(answered, response);
               });
}

void Login::issue_local_token(net::GrpcCall& call, const Attempt& attempt) {
  etcdserverpb::AuthenticateResponse response;
  *response.mutable_header() = header(storage_.views().revision());
  response.set_token(credentials::SimpleTokens::new_prefix() + '.' + std::to_string(cluster_.state().applied.load()));
  keyring_.begin(attempt.user, response.token());
  reply(call, response);
}

void Login::turn_down(net::GrpcCall& call, const Attempt& attempt, auth::Errc why) const {
  constexpr std::size_t kLongestShown = 256;
  basics_.logger.warn("invalid authentication was requested",
                      {{"user", base::printable(std::string_view(attempt.user).substr(0, kLongestShown))},
                       {"remote", call.peer()},
                       {"error", make_error_code(why).message()}});
  refuse(call, files_deleted() ? base::Error(Errc::kFilesDeleted) : base::Error(why));
}

}  // namespace etcdpp::server
