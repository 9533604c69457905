#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <etcdpp/api/call/keyring.h>
#include <etcdpp/api/call/service.h>

namespace etcdpp::server {

/// Auth/Authenticate. After a ReadIndex round, it checks the password in the pool of the Keyring, unless the login
/// cache knows it. A simple token then goes through the log, so that all members learn it. A JWT needs no entry.
///
/// If the password of the user changes meanwhile, the login begins again, so no token is ever given for an old
/// password.
class Login : public Service {
 public:
  Login(const Basics& basics, const Cluster& cluster, Gate& gate, const Storage& storage, Keyring& keyring)
      : Service(basics, cluster, gate), storage_(storage), keyring_(keyring) {}
  void add_methods();

 private:
  struct Attempt;
  using Shared = std::shared_ptr<Attempt>;

  void authenticate(net::CallRef call, const Caller& caller, std::string_view message);
  void check_password(net::CallRef call, const Shared& attempt);
  /// Whether the checked hash is still that of the user. If so, this notes the auth revision in `attempt`.
  bool still_holds(Attempt& attempt) const;
  void issue_token(net::CallRef call, const Shared& attempt);
  void sign_token(net::CallRef call, const Shared& attempt);
  void propose_token(net::CallRef call, const Shared& attempt);
  void turn_down(net::GrpcCall& call, const Attempt& attempt, auth::Errc why) const;

  const Storage storage_;
  Keyring& keyring_;
};

}  // namespace etcdpp::server
