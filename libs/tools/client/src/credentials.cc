#include "credentials.h"

#include <utility>
#include <vector>

#include <grpcpp/security/tls_certificate_verifier.h>
#include <grpcpp/security/tls_credentials_options.h>

#include <etcdpp/client/errc.h>
#include <etcdpp/client/tls.h>

#include "small_keys.h"
#include "target.h"

namespace etcdpp::client {
namespace {

namespace experimental = grpc::experimental;

/// The server's certificate must be valid for one of these. A socket goes by its file's name, as in etcdctl, or by
/// localhost.
std::vector<std::string> names_of_server(const Endpoint& endpoint, const TlsOptions& options) {
  if (!options.server_name.empty()) return {options.server_name};
  const std::string_view address = endpoint.address;
  const bool socket = endpoint.target.starts_with("unix:");
  const std::string host = without_port(socket ? address.substr(address.rfind('/') + 1) : address);
  if (host.empty()) return {"localhost"};
  return socket ? std::vector<std::string>{host, "localhost"} : std::vector<std::string>{host};
}

class ServerVerifier final : public experimental::ExternalCertificateVerifier {
 public:
  ServerVerifier(net::Certificates trusted, std::vector<std::string> names)
      : trusted_(std::move(trusted)), names_(std::move(names)) {}

  bool Verify(experimental::TlsCustomVerificationCheckRequest* request, std::function<void(grpc::Status)> /*later*/,
              grpc::Status* verdict) override {
    const grpc::string_ref chain = request->peer_cert_full_chain();
    *verdict = accepts({chain.data(), chain.size()})
                   ? grpc::Status::OK
                   : grpc::Status(grpc::StatusCode::UNAUTHENTICATED, "the server's certificate is refused");
    return true;
  }
  void Cancel(experimental::TlsCustomVerificationCheckRequest* /*request*/) override {}

 private:
  bool accepts(std::string_view pem) const {
    const auto presented = net::parse_certificates(pem);
    if (!presented) return false;
    for (const std::string& name : names_)
      if (!net::verify_certificates(*presented, trusted_, {.role = net::CertificateRole::kServer, .host = name}))
        return true;
    return false;
  }

  const net::Certificates trusted_;
  const std::vector<std::string> names_;
};

}  // namespace

Credentials::Credentials(TlsOptions options, base::Logger& logger) : options_(std::move(options)), logger_(logger) {}

base::Result<> Credentials::load() {
  ETCDPP_TRY(load_tls(options_));  // Its errors name the flags.
  ETCDPP_ASSIGN(const net::KeyPair unused, net::make_self_signed({"placeholder.invalid"}, 1));
  placeholder_ = unused.certificate;
  if (!options_.ca_file.empty()) {
    net::SkippedParts skipped;
    auto trusted = net::read_authorities(options_.ca_file, skipped);
    if (!trusted) return base::Error(Errc::kTlsFile, trusted.error().details());
    warn_of(skipped);
    trusted_ = std::move(*trusted);
  } else if (!options_.skip_verify) {
    trusted_ = net::system_roots();
  }
  const std::lock_guard lock(mutex_);
  return read_identity();
}

std::shared_ptr<const net::KeyPair> Credentials::present_identity() {
  const std::lock_guard lock(mutex_);
  const auto read = read_identity();
  if (!read && read.error().details() != complaint_) {
    logger_.warn("a TLS file has become unusable; its last good content stays in force",
                 {{"error", read.error().details()}});
  }
  complaint_ = read ? "" : read.error().details();
  return identity_;
}

base::Result<> Credentials::read_identity() {
  if (options_.cert_file.empty()) return {};
  net::SkippedParts skipped;
  auto pair = net::read_key_pair(options_.cert_file, options_.key_file, skipped);
  if (!pair) return base::Error(Errc::kTlsFile, pair.error().details());
  if (identity_ && identity_->certificate == pair->certificate) return {};  // A certificate has only one key.
  warn_of(skipped);
  allow_small_keys_of(pair->certificate);
  identity_ = std::make_shared<const net::KeyPair>(std::move(*pair));
  return {};
}

void Credentials::warn_of(const net::SkippedParts& skipped) {
  for (const std::string& part : skipped) logger_.warn("a part of a TLS file cannot be used", {{"detail", part}});
}

std::shared_ptr<grpc::ChannelCredentials> Credentials::for_endpoint(const Endpoint& endpoint,
                                                                    const net::KeyPair* identity) const {
  experimental::TlsChannelCredentialsOptions options;
  options.set_verify_server_certs(false);
  options.set_check_call_host(false);
  if (options_.skip_verify) {
    options.set_certificate_verifier(std::make_shared<experimental::NoOpCertificateVerifier>());
  } else {
    options.set_certificate_verifier(experimental::ExternalCertificateVerifier::Create<ServerVerifier>(
        trusted_, names_of_server(endpoint, options_)));
  }
  std::vector<experimental::IdentityKeyCertPair> own;
  if (identity != nullptr) own.push_back({identity->key, identity->certificate});
  options.set_certificate_provider(std::make_shared<experimental::StaticDataCertificateProvider>(placeholder_, own));
  options.watch_root_certs();
  if (identity != nullptr) options.watch_identity_key_cert_pairs();
  return experimental::TlsCredentials(options);
}

}  // namespace etcdpp::client
