#include <etcdpp/member_tls/member_tls.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/member_tls/auto_tls.h>
#include <etcdpp/net/errc.h>

namespace etcdpp::server {
namespace {

/// What differs between the flags for clients and those for peers.
struct TlsSide {
  std::string name;    ///< "client" or "peer"
  std::string prefix;  ///< of most flags
  std::string allowed_cn_flag;
  std::string allowed_hostname_flag;
  std::string skip_address_flag;
  const config::TlsFiles& files;
  std::vector<config::Url> urls;  ///< without those for metrics
  std::string secure_url;         ///< for messages: one that needs a certificate, with its flag; empty if there is none
  std::chrono::seconds renewal;   ///< see self_signed_files()

  bool listens_with_tls() const { return !secure_url.empty(); }
  bool self_signed() const { return files.auto_tls && files.empty(); }
};

/// No peer has a copy of a self-signed certificate, so it can be renewed before monitoring warns of its end.
constexpr std::chrono::days kBeforeAlerts{45};

std::string first_with_tls(std::initializer_list<std::pair<const char*, const std::vector<config::Url>*>> flags) {
  for (const auto& [flag, urls] : flags) {
    if (const auto url = std::ranges::find_if(*urls, &config::Url::tls); url != urls->end()) {
      return url->text() + " of " + flag;
    }
  }
  return {};
}

base::Result<config::TlsFiles> self_signed_files_of(const config::Config& config, const TlsSide& side, base::Env& env,
                                                    base::Logger& logger) {
  return self_signed_files(env, config.effective_data_dir() + "/fixtures/" + side.name, side.urls,
                           config.self_signed_cert_validity_years, logger, side.renewal);
}

net::TlsSettings tls_settings_of(const config::Config& config, const TlsSide& side, const config::TlsFiles& files) {
  net::TlsSettings settings;
  settings.certificate = {files.cert_file, side.prefix + "cert-file"};
  settings.key = {files.key_file, side.prefix + "key-file"};
  settings.client_certificate = {files.client_cert_file, side.prefix + "client-cert-file"};
  settings.client_key = {files.client_key_file, side.prefix + "client-key-file"};
  settings.trusted = {files.trusted_ca_file, side.prefix + "trusted-ca-file"};
  settings.revoked = {files.crl_file, "--" + side.name + "-crl-file"};
  settings.demand_certificate = files.client_cert_auth;
  settings.allowed_common_names = files.allowed_cn;
  settings.allowed_hosts = files.allowed_hostname;
  settings.allowed_flag = files.allowed_cn.empty() ? side.allowed_hostname_flag : side.allowed_cn_flag;
  settings.skip_address_flag = side.skip_address_flag;
  settings.cipher_suites = config.cipher_suites;
  if (config.tls_min_version == "TLS1.3") settings.min_version = net::TlsVersion::k13;
  if (config.tls_max_version == "TLS1.2") settings.max_version = net::TlsVersion::k12;
  settings.endpoint = side.name;
  settings.urgent = side.name == "peer";
  return settings;
}

void warn_of_open_doors(const TlsSide& side, bool self_signed, base::Logger& logger) {
  const config::TlsFiles& files = side.files;
  for (const config::Url& url : side.urls) {
    if (url.tls()) continue;
    if (!files.empty()) {
      logger.warn("scheme is HTTP while key and cert files are present; ignoring key and cert files",
                  {{side.name + "-url", url.text()}});
    }
    if (files.client_cert_auth) {
      logger.warn(
          "scheme is HTTP while " + side.prefix + "client-cert-auth is enabled; ignoring client cert auth for this URL",
          {{side.name + "-url", url.text()}});
    }
  }
  if (files.auto_tls && !self_signed) logger.warn("ignoring " + side.name + " auto TLS since certs given");
  const bool demands = files.client_cert_auth || !files.trusted_ca_file.empty();
  const bool restricts = !files.crl_file.empty() || !files.allowed_cn.empty() || !files.allowed_hostname.empty();
  if (!side.listens_with_tls()) return;
  if (std::ranges::count(files.allowed_cn, "") != 0) {
    logger.warn(side.allowed_cn_flag + " has an empty name, which admits the certificates without a common name");
  }
  if (std::ranges::count(files.allowed_hostname, "") != 0) {
    logger.warn(side.allowed_hostname_flag + " has an empty name, which admits no certificate");
  }
  if (self_signed && (demands || restricts)) {
    logger.warn("with " + side.prefix +
                "auto-tls, nobody is verified; the flags for CAs, revocation and allowed names have no effect");
  } else if (restricts && !demands) {
    logger.warn("without " + side.prefix +
                "trusted-ca-file, no certificate is demanded; revocation and allowed names keep nobody out");
  } else if (files.client_cert_auth && files.trusted_ca_file.empty()) {
    logger.warn("without " + side.prefix + "trusted-ca-file, a certificate from any CA of the system is accepted");
  }
}

base::Result<net::TlsSettings> prepare_side(const config::Config& config, const TlsSide& side, base::Env& env,
                                            base::Logger& logger) {
  const bool self_signed = side.self_signed();
  warn_of_open_doors(side, self_signed, logger);
  if (!self_signed) return tls_settings_of(config, side, side.files);
  ETCDPP_ASSIGN(const config::TlsFiles files, self_signed_files_of(config, side, env, logger));
  net::TlsSettings settings = tls_settings_of(config, side, files);
  settings.certificate.flag = settings.key.flag = side.prefix + "auto-tls";
  settings.skip_verification = true;
  return settings;
}

base::Result<std::shared_ptr<net::Tls>> load_checked(const TlsSide& side, net::TlsSettings settings,
                                                     base::Logger& logger) {
  if (side.listens_with_tls() && !settings.certificate.given() && !settings.key.given()) {
    return base::Error(net::Errc::kTlsNotConfigured, "TLS key/cert (" + settings.certificate.flag + ", " +
                                                         settings.key.flag + ") must be provided, or " + side.prefix +
                                                         "auto-tls, for " + side.secure_url +
                                                         "; or give that URL a scheme without TLS");
  }
  if (!settings.allowed_common_names.empty() && !settings.allowed_hosts.empty()) {
    return base::Error(net::Errc::kBadTlsSettings,
                       side.allowed_cn_flag + " and " + side.allowed_hostname_flag + " are mutually exclusive");
  }
  return net::Tls::load(std::move(settings), logger);
}

base::Result<std::shared_ptr<net::Tls>> load_side(const TlsSide& side, net::TlsSettings settings,
                                                  base::Logger& logger) {
  auto tls = load_checked(side, std::move(settings), logger);
  if (!tls && !side.listens_with_tls()) {
    logger.warn("ignoring the " + side.name + " TLS settings, which no listener needs",
                {{"error", tls.error().message()}});
    return std::shared_ptr<net::Tls>();
  }
  if (!tls || !(*tls)->settings().certificate.given()) return tls;
  const net::TlsSettings& loaded = (*tls)->settings();
  logger.info("starting with " + side.name + " TLS",
              {{"cert-file", loaded.certificate.path},
               {"trusted-ca-file", loaded.trusted.path},
               {"client-cert-auth", loaded.demand_certificate || loaded.trusted.given()},
               {"crl-file", loaded.revoked.path},
               {"cipher-suites", loaded.cipher_suites}});
  return tls;
}

TlsSide client_side(const config::Config& config) {
  std::vector<config::Url> urls = config.listen_client_urls;
  urls.insert(urls.end(), config.listen_client_http_urls.begin(), config.listen_client_http_urls.end());
  return {.name = "client",
          .prefix = "--",
          .allowed_cn_flag = "client-transport-security.allowed-cn",
          .allowed_hostname_flag = "--client-cert-allowed-hostname",
          .skip_address_flag = "client-transport-security.skip-client-san-verification",
          .files = config.client_tls,
          .urls = urls,
          .secure_url = first_with_tls({{"--listen-client-urls", &config.listen_client_urls},
                                        {"--listen-client-http-urls", &config.listen_client_http_urls},
                                        {"--listen-metrics-urls", &config.listen_metrics_urls}}),
          .renewal = kLastMoment};
}

TlsSide peer_side(const config::Config& config) {
  return {.name = "peer",
          .prefix = "--peer-",
          .allowed_cn_flag = "--peer-cert-allowed-cn",
          .allowed_hostname_flag = "--peer-cert-allowed-hostname",
          .skip_address_flag = "--peer-skip-client-san-verification",
          .files = config.peer_tls,
          .urls = config.listen_peer_urls,
          .secure_url = first_with_tls({{"--listen-peer-urls", &config.listen_peer_urls}}),
          .renewal = kBeforeAlerts};
}

}  // namespace

void renew_self_signed(const config::Config& config, base::Env& env, base::Logger& logger) {
  for (const TlsSide& side : {client_side(config), peer_side(config)}) {
    if (!side.self_signed()) continue;
    if (const auto files = self_signed_files_of(config, side, env, logger); !files) {
      logger.warn("failed to make a certificate for " + side.prefix + "auto-tls", {{"error", files.error().message()}});
    }
  }
}

base::Result<std::shared_ptr<net::Tls>> load_client_tls(const config::Config& config, base::Env& env,
                                                        base::Logger& logger) {
  const TlsSide side = client_side(config);
  ETCDPP_ASSIGN(net::TlsSettings settings, prepare_side(config, side, env, logger));
  ETCDPP_ASSIGN(std::shared_ptr<net::Tls> tls, load_side(side, std::move(settings), logger));
  if (!side.listens_with_tls()) tls.reset();
  return tls;
}

base::Result<std::shared_ptr<net::Tls>> load_peer_tls(const config::Config& config, bool found_by_dns, base::Env& env,
                                                      base::Logger& logger) {
  const TlsSide side = peer_side(config);
  ETCDPP_ASSIGN(net::TlsSettings settings, prepare_side(config, side, env, logger));
  // Forged SRV records could name any host with a public certificate. So, as in etcd, it must be for the domain.
  if (found_by_dns && !settings.trusted.given() && config.initial_cluster.value_or("").contains("https://")) {
    settings.server_name = config.discovery.srv;
  }
  return load_side(side, std::move(settings), logger);
}

bool discovery_has_tls(const config::Discovery& discovery) {
  return !discovery.insecure_transport || discovery.insecure_skip_tls_verify || !discovery.cert.empty() ||
         !discovery.key.empty() || !discovery.cacert.empty() || !discovery.server_name.empty();
}

base::Result<std::shared_ptr<net::Tls>> load_discovery_tls(const config::Config& config, base::Logger& logger) {
  const config::Discovery& discovery = config.discovery;
  net::TlsSettings settings;
  settings.certificate = {discovery.cert, "--discovery-cert"};
  settings.key = {discovery.key, "--discovery-key"};
  settings.trusted = {discovery.cacert, "--discovery-cacert"};
  settings.skip_verification = discovery.insecure_skip_tls_verify;
  settings.server_name = discovery.server_name;
  settings.endpoint = "discovery";
  return net::Tls::load(std::move(settings), logger);
}

}  // namespace etcdpp::server
