#pragma once

#include <memory>
#include <mutex>
#include <string>

#include <grpcpp/security/credentials.h>

#include <etcdpp/base/guarded.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/client/endpoint.h>
#include <etcdpp/client/options.h>
#include <etcdpp/net/certificates.h>

namespace etcdpp::client {

/// The certificates of a client, in the form that gRPC takes. gRPC makes the handshake, but net::verify_certificates()
/// judges the server, because gRPC's own verdicts differ from those of etcdctl.
///
/// Threads: any. Ownership: the logger must outlive this object.
class Credentials {
 public:
  Credentials(TlsOptions options, base::Logger& logger);

  /// Reads the files for the first time. As in etcd's client, the authorities are never read again.
  /// Errors: Errc::kTlsFile.
  base::Result<> load();

  /// Reads certificate and key again. While they are unusable, as in the middle of a renewal, the last good pair stays.
  /// The same contents give the same pointer, which is null for a client without a certificate.
  std::shared_ptr<const net::KeyPair> present_identity();

  std::shared_ptr<grpc::ChannelCredentials> for_endpoint(const Endpoint& endpoint, const net::KeyPair* identity) const;

 private:
  base::Result<> read_identity() ETCDPP_WITH_LOCK(mutex_);
  void warn_of(const net::SkippedParts& skipped);

  const TlsOptions options_;
  base::Logger& logger_;
  net::Certificates trusted_;
  /// Without an authority, gRPC loads those of the system, and fails if there are none. It never uses this one.
  std::string placeholder_;

  std::mutex mutex_;
  std::shared_ptr<const net::KeyPair> identity_ ETCDPP_GUARDED_BY(mutex_);
  std::string complaint_ ETCDPP_GUARDED_BY(mutex_);  // the last one, which is not repeated
};

}  // namespace etcdpp::client
