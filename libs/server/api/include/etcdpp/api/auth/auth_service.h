#pragma once

#include <string>
#include <string_view>

#include <etcdpp/api/auth/login.h>
#include <etcdpp/api/call/keyring.h>
#include <etcdpp/api/call/service.h>

namespace etcdpp::server {

/// etcdserverpb.Auth. Changes of users and roles go through the log, where apply judges them. Questions are answered
/// from the View after a ReadIndex round; etcd sends them through the log, with the same answers.
///
/// A password is hashed here, and its request is encoded anew, so that no password reaches the log.
class AuthService : public Service {
 public:
  AuthService(const Basics& basics, const Cluster& cluster, Gate& gate, const Storage& storage, Keyring& keyring)
      : Service(basics, cluster, gate),
        storage_(storage),
        keyring_(keyring),
        login_(basics, cluster, gate, storage, keyring) {}
  void add_methods();

 private:
  /// `answer` gets the auth state, the name of the caller and the request, and returns a Result of the response.
  template <typename Request, typename Answer>
  void serve_question(Method method, Answer answer);
  /// Serves a change whose request has no password.
  template <typename Request, typename Response>
  void serve_change(Method method, RequestField field);

  void disable(net::CallRef call, const Caller& caller, std::string_view message);
  void add_user(net::CallRef call, const Caller& caller, std::string_view message);
  void change_password(net::CallRef call, const Caller& caller, std::string_view message);
  /// Puts the hash of `password` into `request`, and proposes it.
  template <typename Response, typename Request>
  void hash_and_propose(net::CallRef call, const Caller& caller, RequestField field, Request request,
                        std::string password);
  /// Whether all members can apply a change of users. If not, the call has been refused.
  bool all_can_apply(net::GrpcCall& call) const;

  const Storage storage_;
  Keyring& keyring_;
  Login login_;
};

}  // namespace etcdpp::server
