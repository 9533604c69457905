#pragma once

#include <string_view>

#include <etcdpp/api/call/caller.h>
#include <etcdpp/api/call/methods.h>
#include <etcdpp/net/grpc_call.h>
#include <etcdpp/net/status.h>

namespace etcdpp::server {

/// Sees the calls that pass the Gate or are refused by it, for the audit log. Threads: the call's own.
class CallWitness {
 public:
  virtual ~CallWitness() = default;
  /// A unary or server-streaming call has arrived, and its caller is known. Nobody has judged it yet. The result takes
  /// the place of `call`, so a witness that returns a wrapper sees the outcome. A wrapper must pass on the metadata and
  /// the certificate. `request` is valid only during this function. `local` says that a LocalClient makes the call.
  virtual net::CallRef on_call(net::CallRef call, const Policy& policy, const Caller& caller, std::string_view request,
                               bool local) = 0;
  /// A message of a bidirectional stream was refused: the creation of a watch (a WatchRequest), or a renewal.
  virtual void on_refused(const net::GrpcCall& call, const Policy& policy, const Caller& caller,
                          std::string_view request, const net::Status& status) = 0;
};

}  // namespace etcdpp::server
