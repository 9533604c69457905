#pragma once

#include <memory>
#include <string>

#include <grpcpp/security/credentials.h>

#include <etcdpp/base/result.h>
#include <etcdpp/client/endpoint.h>
#include <etcdpp/client/options.h>
#include <etcdpp/net/certificates.h>

namespace etcdpp::client {

/// The certificates of a client, in the form that gRPC takes. gRPC makes the handshake, but net::verify_certificates()
/// judges the server, because gRPC's own verdicts differ from those of etcdctl.
class Credentials {
 public:
  /// Errors: Errc::kTlsFile.
  static base::Result<Credentials> read(const TlsOptions& options);

  std::shared_ptr<grpc::ChannelCredentials> for_endpoint(const Endpoint& endpoint) const;

 private:
  TlsOptions options_;
  std::string certificate_;
  std::string key_;
  net::Certificates trusted_;
};

}  // namespace etcdpp::client
