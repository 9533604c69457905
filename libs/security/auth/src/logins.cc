#include <etcdpp/auth/logins.h>

#include <etcdpp/auth/errc.h>

namespace etcdpp::auth {

base::Result<std::string> log_in(const State& state, const etcdserverpb::InternalAuthenticateRequest& request,
                                 std::uint64_t entry_index) {
  if (!state.enabled()) return base::Error(Errc::kNotEnabled);
  const authpb::User* const user = state.user(request.name());
  if (user == nullptr || user->options().no_password()) return base::Error(Errc::kAuthenticationFailed);
  // Anybody could guess a token without letters.
  if (request.simple_token().empty()) return std::string();
  return request.simple_token() + '.' + std::to_string(entry_index - 1);
}

}  // namespace etcdpp::auth
