#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <etcdpp/auth/state.h>
#include <etcdpp/base/result.h>

#include <etcdserverpb/raft_internal.pb.h>

namespace etcdpp::auth {

/// What apply tells the owner of a member's tokens and cached logins. Every member hears of every login, so a simple
/// token is valid at all of them. Tokens are not stored, and are no part of the state sums.
///
/// Threads: the apply loop calls this before it publishes the View of the entry, and so before any answer. The
/// functions must return soon.
class Logins {
 public:
  virtual ~Logins() = default;
  /// An Authenticate entry with a simple token has been applied.
  virtual void begin(std::string_view user, std::string_view simple_token) = 0;
  /// The user was deleted, or has another password.
  virtual void end_of_user(std::string_view user) = 0;
  /// Authentication was turned off, or a snapshot has replaced the state. A snapshot may hide any change.
  virtual void end_all() = 0;
};

/// Judges an Authenticate entry, whose password the proposing member has checked. The result is the simple token: the
/// letters of the entry, a dot, and the index before the entry. It is empty if the entry has no letters, which is so
/// if its proposer issues JWTs. Errors: kNotEnabled, kAuthenticationFailed.
base::Result<std::string> log_in(const State& state, const etcdserverpb::InternalAuthenticateRequest& request,
                                 std::uint64_t entry_index);

}  // namespace etcdpp::auth
