#include <etcdpp/client/tls.h>

#include <etcdpp/client/errc.h>

namespace etcdpp::client {

bool uses_tls(const Endpoint& endpoint, const TlsOptions& options) {
  return endpoint.tls == EndpointTls::kOn || (endpoint.tls == EndpointTls::kByOptions && options.enabled);
}

std::string url_of(const Endpoint& endpoint, bool tls) {
  const std::string scheme = endpoint.target.starts_with("unix:") ? "unix" : "http";
  return scheme + (tls ? "s://" : "://") + endpoint.address;
}

base::Result<std::shared_ptr<net::Tls>> load_tls(const TlsOptions& options) {
  net::TlsSettings settings;
  settings.certificate = {options.cert_file, options.flag_prefix + "cert"};
  settings.key = {options.key_file, options.flag_prefix + "key"};
  settings.trusted = {options.ca_file, options.flag_prefix + "cacert"};
  settings.skip_verification = options.skip_verify;
  settings.server_name = options.server_name;
  auto loaded = net::Tls::load(std::move(settings), base::null_logger());
  if (!loaded) return base::Error(Errc::kTlsFile, loaded.error().details());
  return loaded;
}

}  // namespace etcdpp::client
