#include "grpc_proxy_settings.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <string_view>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>
#include <etcdpp/config/config.h>
#include <etcdpp/member_tls/auto_tls.h>

#include "addresses.h"
#include "subcommand.h"

namespace etcdpp::subcommands {
namespace {

constexpr std::array kRefusedFlags{"experimental-serializable-ordering", "experimental-enable-grpc-logging"};
constexpr std::int64_t kLargestMessage = std::numeric_limits<std::int32_t>::max();

net::TlsFile file_of(const config::Flags& flags, const std::string& name) {
  return {flags.text(name), "--" + name};
}

bool names_files(const net::TlsSettings& settings) {
  return settings.certificate.given() || settings.key.given() || settings.trusted.given();
}

base::Result<> check_proxy_flags(const config::Flags& flags) {
  for (const char* name : kRefusedFlags) {
    if (flags.boolean(name)) return refusal("--" + std::string(name) + " is not supported; start without it");
  }
  if (!flags.text("experimental-leasing-prefix").empty()) {
    return refusal("--experimental-leasing-prefix is not supported; start without it");
  }
  const std::int64_t ttl = flags.integer("resolver-ttl");
  const bool registers = !flags.text("resolver-prefix").empty();
  if (registers && ttl < 1) {
    return refusal("invalid resolver-ttl " + std::to_string(ttl) + ": --resolver-prefix needs at least 1");
  }
  if (!registers && ttl > 0) return refusal("invalid resolver-prefix \"\": --resolver-ttl needs one");
  if (registers && flags.text("advertise-client-url").empty()) {
    return refusal("invalid advertise-client-url \"\": --resolver-prefix needs one");
  }
  const std::int64_t streams = flags.integer("max-concurrent-streams");
  if (streams < 0 || streams > std::numeric_limits<std::uint32_t>::max()) {
    return refusal("--max-concurrent-streams must be between 0 and 4294967295");
  }
  // The rules for these flags are those of a member.
  config::Config versions;
  versions.tls_min_version = flags.text("tls-min-version");
  versions.tls_max_version = flags.text("tls-max-version");
  versions.cipher_suites = flags.list("listen-cipher-suites");
  if (const auto checked = config::validate(versions); !checked) return refusal(checked.error().context);
  if (const auto checked = config::validate_listeners(versions); !checked) return refusal(checked.error().context);
  return {};
}

base::Result<config::TlsFiles> self_signed_files_of_proxy(const config::Flags& flags, base::Logger& logger) {
  const auto years = static_cast<std::uint64_t>(std::max<std::int64_t>(flags.integer("self-signed-cert-validity"), 0));
  return server::self_signed_files(base::posix_env(), flags.text("data-dir") + "/fixtures/proxy",
                                   {{"https", flags.text("listen-addr"), ""}}, years, logger);
}

base::Result<std::shared_ptr<net::Tls>> load_listen_tls(const config::Flags& flags, base::Logger& logger) {
  net::TlsSettings settings;
  settings.certificate = file_of(flags, "cert-file");
  settings.key = file_of(flags, "key-file");
  settings.trusted = file_of(flags, "trusted-ca-file");
  settings.revoked = file_of(flags, "client-crl-file");
  settings.cipher_suites = flags.list("listen-cipher-suites");
  if (flags.text("tls-min-version") == "TLS1.3") settings.min_version = net::TlsVersion::k13;
  if (flags.text("tls-max-version") == "TLS1.2") settings.max_version = net::TlsVersion::k12;
  if (settings.revoked.given() && !settings.trusted.given()) {
    logger.warn("without --trusted-ca-file, no certificate is demanded; --client-crl-file keeps nobody out");
  }
  if (!names_files(settings)) {
    if (!flags.boolean("auto-tls")) return std::shared_ptr<net::Tls>();
    ETCDPP_ASSIGN(const config::TlsFiles files, self_signed_files_of_proxy(flags, logger));
    settings.certificate = {files.cert_file, "--auto-tls"};
    settings.key = {files.key_file, "--auto-tls"};
  }
  if (!settings.certificate.given()) return refusal("TLS for clients needs --cert-file and --key-file");
  return net::Tls::load(std::move(settings), logger);
}

/// "unix:path" may lack its slashes. The path of any other URL is ignored.
std::string endpoint_url(std::string text, bool tls) {
  for (const std::string scheme : {"unix:", "unixs:"}) {
    if (text.starts_with(scheme)) return text.starts_with(scheme + "//") ? text : text.insert(scheme.size(), "//");
  }
  if (!text.contains("://")) text.insert(0, tls ? "https://" : "http://");
  return text.substr(0, text.find('/', text.find("://") + 3));
}

base::Result<> find_members(const config::Flags& flags, ProxySettings& settings, base::Logger& logger) {
  net::TlsSettings tls;
  tls.certificate = file_of(flags, "cert");
  tls.key = file_of(flags, "key");
  tls.trusted = file_of(flags, "cacert");
  tls.why_no_common_name = "every client would act as that user, so --cert needs a certificate without one";
  tls.skip_verification = flags.boolean("insecure-skip-tls-verify");
  if (tls.skip_verification) logger.warn("with --insecure-skip-tls-verify, anybody can pose as a member");
  ETCDPP_ASSIGN(settings.proxy.client.tls, net::Tls::load(tls, logger));

  std::vector<std::string>& urls = settings.proxy.endpoints;
  ETCDPP_ASSIGN(const std::vector<Discovered> members, discover_members(flags, tls, logger));
  for (const Discovered& member : members) urls.push_back(endpoint_url(member.record.target, member.tls));
  if (members.empty()) {
    const bool secure = names_files(tls) || tls.skip_verification;
    for (const std::string& text : flags.list("endpoints")) urls.push_back(endpoint_url(text, secure));
  }
  if (urls.empty()) return refusal("no endpoints found");
  for (const std::string& url : urls) {
    if (url.starts_with("unix://") || url.starts_with("unixs://")) continue;
    if (!url.starts_with("http://") && !url.starts_with("https://")) {
      return refusal("the scheme of the endpoint \"" + base::printable(url) + "\" is not http, https, unix or unixs");
    }
    ETCDPP_TRY(check_endpoint(url.substr(url.find("://") + 3), settings.listen_url));
  }
  return {};
}

base::Result<std::string> metrics_url_of(const std::string& text, bool has_tls) {
  const bool tls = text.starts_with("https://") || text.starts_with("unixs://");
  if (tls && !has_tls) return refusal("--metrics-addr with TLS needs --cert-file and --key-file, or --auto-tls");
  if (text.starts_with("unix://") || text.starts_with("unixs://")) return text;
  if (!tls && !text.starts_with("http://")) return refusal("--metrics-addr must be a URL, like http://127.0.0.1:23791");
  const std::string url = endpoint_url(text, tls);
  return listen_url("--metrics-addr", url.substr(url.find("://") + 3), tls);
}

void read_limits(const config::Flags& flags, ProxySettings& settings) {
  // As in etcd, a value that is not positive selects the default of gRPC or of etcd's client.
  const auto size = [&flags](const char* name, std::int64_t otherwise) {
    return static_cast<std::size_t>(flags.integer(name) > 0 ? std::min(flags.integer(name), kLargestMessage)
                                                            : otherwise);
  };
  const auto time = [&flags](const char* name, base::Duration otherwise) {
    return flags.duration(name) > base::Duration::zero() ? base::Duration(flags.duration(name)) : otherwise;
  };
  net::GrpcClient::Options& client = settings.proxy.client;
  settings.proxy.max_send_bytes = size("max-send-bytes", 2 << 20);
  client.max_receive_message = size("max-recv-bytes", kLargestMessage);
  client.keepalive_timeout = time("dial-keepalive-timeout", client.keepalive_timeout);
  client.keepalive_without_stream = flags.boolean("permit-without-stream");
  // Members disconnect a client that sends pings too often.
  if (const base::Duration interval = time("dial-keepalive-time", {}); interval > base::Duration::zero()) {
    client.keepalive_interval = std::max<base::Duration>(interval, std::chrono::seconds(10));
  }

  net::Limits& limits = settings.limits;
  limits.max_receive_message = std::max<std::size_t>(settings.proxy.max_send_bytes, 4u << 20);
  limits.keepalive_min_time = time("grpc-keepalive-min-time", std::chrono::minutes(5));
  limits.keepalive_interval = time("grpc-keepalive-interval", limits.keepalive_interval);
  limits.keepalive_timeout = time("grpc-keepalive-timeout", limits.keepalive_timeout);
  if (const std::int64_t streams = flags.integer("max-concurrent-streams"); streams > 0) {
    limits.max_concurrent_streams = static_cast<std::uint32_t>(streams);
  }
}

std::string own_host_name() {
  std::array<char, 256> name{};
  ::gethostname(name.data(), name.size() - 1);
  return name.data();
}

}  // namespace

base::Result<ProxySettings> ProxySettings::read(const config::Flags& flags, base::Logger& logger) {
  ETCDPP_TRY(check_proxy_flags(flags));
  if (flags.boolean("enable-pprof"))
    logger.warn("--enable-pprof has no effect: it shows the internals of a Go program");
  ProxySettings settings;
  ETCDPP_TRY(subcommands::listen_url("--listen-addr", flags.text("listen-addr"), false));
  ETCDPP_ASSIGN(settings.listen_tls, load_listen_tls(flags, logger));
  if (settings.listen_tls && settings.listen_tls->settings().certificate.flag == "--auto-tls") {
    // A renewal that fails gives a warning itself.
    settings.renew_certificate = [flags, &logger] { static_cast<void>(self_signed_files_of_proxy(flags, logger)); };
  }
  const bool tls = settings.listen_tls != nullptr;
  ETCDPP_ASSIGN(settings.listen_url, subcommands::listen_url("--listen-addr", flags.text("listen-addr"), tls));
  if (!flags.text("metrics-addr").empty()) {
    ETCDPP_ASSIGN(settings.metrics_url, metrics_url_of(flags.text("metrics-addr"), tls));
  }
  ETCDPP_TRY(find_members(flags, settings, logger));
  read_limits(flags, settings);
  proxy::Options& options = settings.proxy;
  options.client.logger = &logger;
  options.auto_sync_interval = flags.duration("endpoints-auto-sync-interval");
  options.key_namespace = flags.text("namespace");
  options.advertise_url = flags.text("advertise-client-url");
  options.host_name = own_host_name();
  options.resolver_prefix = flags.text("resolver-prefix");
  options.resolver_ttl_seconds = flags.integer("resolver-ttl");
  return settings;
}

std::vector<config::FlagSpec> grpc_proxy_flags() {
  using enum config::FlagKind;
  return {
      {"listen-addr", 0, kText, "127.0.0.1:23790", "where clients connect, as host:port"},
      {"metrics-addr", 0, kText, "", "a further URL for the pages of health and metrics"},
      {"endpoints", 0, kList, "127.0.0.1:2379", "the client addresses of the members, with commas"},
      {"endpoints-auto-sync-interval", 0, kDuration, "0", "how often the cluster is asked for its members; 0 is never"},
      {"discovery-srv", 0, kText, "", "a domain whose SRV records name the members"},
      {"discovery-srv-name", 0, kText, "", "a suffix of the service in these records"},
      {"insecure-discovery", 0, kBool, "false", "use these members without a check that they belong to the domain"},
      {"namespace", 0, kText, "", "a prefix that is put before all keys"},
      {"advertise-client-url", 0, kText, "127.0.0.1:23790", "this proxy in the member list; empty shows the members"},
      {"resolver-prefix", 0, kText, "", "the proxies that share this prefix register there, and list each other"},
      {"resolver-ttl", 0, kInt, "0", "the seconds for which a registration outlives its proxy"},
      {"max-send-bytes", 0, kInt, "1572864", "the largest request"},
      {"max-recv-bytes", 0, kInt, "2147483647", "the largest answer; watch responses come in parts instead"},
      {"max-concurrent-streams", 0, kInt, "4294967295", "the most calls on one connection of a client"},
      {"grpc-keepalive-min-time", 0, kDuration, "5s", "the least time between the pings of a client"},
      {"grpc-keepalive-interval", 0, kDuration, "2h0m0s", "the silence after which a client gets a ping"},
      {"grpc-keepalive-timeout", 0, kDuration, "20s", "how long it may take to answer"},
      {"dial-keepalive-time", 0, kDuration, "0", "the silence after which a member gets a ping; 0 is never"},
      {"dial-keepalive-timeout", 0, kDuration, "20s", "how long a member may take to answer a ping"},
      {"permit-without-stream", 0, kBool, "false", "send pings to members also while there is no call"},
      {"cert", 0, kText, "", "the certificate that members see; it must have no common name"},
      {"key", 0, kText, "", "the key of --cert"},
      {"cacert", 0, kText, "", "the CAs of the members' certificates"},
      {"insecure-skip-tls-verify", 0, kBool, "false", "accept any certificate of a member"},
      {"cert-file", 0, kText, "", "the certificate that clients see"},
      {"key-file", 0, kText, "", "the key of --cert-file"},
      {"trusted-ca-file", 0, kText, "", "demand a certificate of these CAs from each client"},
      {"client-crl-file", 0, kText, "", "the list of revoked certificates of clients"},
      {"auto-tls", 0, kBool, "false", "show clients a self-signed certificate"},
      {"self-signed-cert-validity", 0, kInt, "1", "the years for which the certificate of --auto-tls is valid"},
      {"data-dir", 0, kText, "default.proxy", "where the certificate of --auto-tls is kept"},
      {"listen-cipher-suites", 0, kList, "", "the cipher suites of TLS 1.2 for clients, with commas"},
      {"tls-min-version", 0, kText, "TLS1.2", "the oldest version for clients: TLS1.2 or TLS1.3"},
      {"tls-max-version", 0, kText, "", "the newest version for clients: TLS1.2 or TLS1.3"},
      {"debug", 0, kBool, "false", "log at level debug"},
      {"enable-pprof", 0, kBool, "false", "has no effect"},
      {"experimental-serializable-ordering", 0, kBool, "false", "is refused"},
      {"experimental-enable-grpc-logging", 0, kBool, "false", "is refused"},
      {"experimental-leasing-prefix", 0, kText, "", "is refused"},
  };
}

}  // namespace etcdpp::subcommands
