#include "credentials.h"

#include <fstream>
#include <iterator>
#include <vector>

#include <grpcpp/security/tls_certificate_verifier.h>
#include <grpcpp/security/tls_credentials_options.h>

#include <etcdpp/client/errc.h>

namespace etcdpp::client {
namespace {

namespace experimental = grpc::experimental;

base::Result<std::string> read_pem(const std::string& path) {
  if (path.empty()) return std::string();
  std::ifstream file(path, std::ios::binary);
  if (!file) return base::Error(Errc::kTlsFile, "open " + path);
  return std::string(std::istreambuf_iterator<char>(file), {});
}

std::string without_port(std::string_view address) {
  address = address.substr(0, address.rfind(':'));
  if (address.starts_with('[') && address.ends_with(']')) address = address.substr(1, address.size() - 2);
  return std::string(address);
}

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

base::Result<Credentials> Credentials::read(const TlsOptions& options) {
  Credentials credentials;
  credentials.options_ = options;
  ETCDPP_ASSIGN(credentials.certificate_, read_pem(options.cert_file));
  ETCDPP_ASSIGN(credentials.key_, read_pem(options.key_file));
  if (options.skip_verify) return credentials;
  if (options.ca_file.empty()) {
    credentials.trusted_ = net::system_roots();
    return credentials;
  }
  ETCDPP_ASSIGN(const std::string authorities, read_pem(options.ca_file));
  auto trusted = net::parse_certificates(authorities);
  if (!trusted) return base::Error(Errc::kTlsFile, options.ca_file + ": " + trusted.error().message());
  credentials.trusted_ = std::move(*trusted);
  return credentials;
}

std::shared_ptr<grpc::ChannelCredentials> Credentials::for_endpoint(const Endpoint& endpoint) const {
  experimental::TlsChannelCredentialsOptions options;
  options.set_verify_server_certs(false);
  options.set_check_call_host(false);
  if (options_.skip_verify) {
    options.set_certificate_verifier(std::make_shared<experimental::NoOpCertificateVerifier>());
  } else {
    options.set_certificate_verifier(experimental::ExternalCertificateVerifier::Create<ServerVerifier>(
        trusted_, names_of_server(endpoint, options_)));
  }
  if (!certificate_.empty()) {
    options.set_certificate_provider(std::make_shared<experimental::StaticDataCertificateProvider>(
        std::vector<experimental::IdentityKeyCertPair>{{key_, certificate_}}));
    options.watch_identity_key_cert_pairs();
  }
  return experimental::TlsCredentials(options);
}

}  // namespace etcdpp::client
