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
///
/// A member whose files were deleted cannot use raft. So that its data can be rescued, it logs in users with the root
/// role from its local state. Every other attempt gets kFilesDeleted, which makes a client try another member.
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
  /// Issues a simple token that only this member knows.
  void issue_local_token(net::GrpcCall& call, const Attempt& attempt);
  bool files_deleted() const { return cluster_.state().disk.load().files_deleted; }
  void turn_down(net::GrpcCall& call, const Attempt& attempt, auth::Errc why) const;

  const Storage storage_;
  Keyring& keyring_;
};

}  // namespace etcdpp::server
