#include <algorithm>
#include <string>
#include <vector>

#include <etcdpp/member_tls/member_tls.h>
#include <etcdpp/net/own_certificate.h>

namespace etcdpp::server {
namespace {

/// The label `use` for each kind of file. Null: the member makes no use of it.
struct FileUses {
  const char* own;
  const char* own_as_client;
  const char* trusted;
  const char* revoked;

  template <typename Kind>
  const char* of(Kind kind) const {
    if (kind == Kind::kOwn) return own;
    if (kind == Kind::kOwnAsClient) return own_as_client;
    return kind == Kind::kTrusted ? trusted : revoked;
  }
};

void collect_files(net::Tls& tls, const FileUses& uses, Families& families) {
  for (const net::CertificateExpiry& one : tls.expiries()) {
    if (uses.of(one.kind) == nullptr) continue;
    families.gauge("etcdpp_certificate_expiry_timestamp_seconds",
                   "When the first of the certificates in a file expires, in seconds since 1970.",
                   static_cast<double>(one.not_after_seconds), {{"file", one.path}, {"use", uses.of(one.kind)}});
  }
  for (const net::TlsFileState& one : tls.file_states()) {
    if (uses.of(one.kind) == nullptr) continue;
    families.gauge("etcdpp_tls_file_unusable",
                   "1 if a certificate with its key, a file of CAs or a revocation list cannot be used as it is now.",
                   one.usable ? 0.0 : 1.0, {{"file", one.path}, {"use", uses.of(one.kind)}});
  }
}

/// The hosts that others dial with TLS.
std::vector<std::string> dialled_hosts(const std::vector<config::Url>& urls) {
  std::vector<std::string> hosts;
  for (const config::Url& url : urls) {
    const std::string host = url.hostname();
    if (url.scheme == "https" && !host.empty() && host != "0.0.0.0" && host != "::") hosts.push_back(host);
  }
  return hosts;
}

void add_flaws(const std::set<net::CertificateFlaw>& flaws, const net::TlsFile& file, const char* use,
               Families& families) {
  for (const net::CertificateFlaw flaw : flaws) {
    families.gauge("etcdpp_certificate_unsuitable",
                   "1, under each problem for which others would refuse a certificate of this member.", 1,
                   {{"file", file.path}, {"problem", std::string(net::name_of_flaw(flaw))}, {"use", use}});
  }
}

void judge_served(net::Tls& tls, const char* use, net::Expectations expected, Families& families) {
  if (tls.settings().skip_verification) {
    families.gauge("etcdpp_certificate_self_renewing",
                   "1 for each certificate that the member has made, and renews itself.", 1, {{"use", use}});
    expected = {};
  }
  add_flaws(net::flaws_of_own_certificate(tls, expected), tls.settings().certificate, use, families);
}

void judge_for_peers(net::Tls& tls, const std::vector<std::string>& peer_urls, Families& families) {
  const net::TlsSettings& settings = tls.settings();
  std::vector<config::Url> urls;
  for (const std::string& text : peer_urls) {
    if (const auto url = config::parse_url(text)) urls.push_back(*url);
  }
  net::Expectations served{.hosts = dialled_hosts(urls), .same_settings = true};
  if (!settings.server_name.empty()) served.hosts.push_back(settings.server_name);
  if (!settings.demand_certificate && !settings.trusted.given()) return judge_served(tls, "peer", served, families);

  auto presented = net::flaws_of_own_certificate(tls, {.role = net::CertificateRole::kClient, .same_settings = true});
  if (settings.client_certificate.given()) {
    add_flaws(presented, settings.client_certificate, "peer-client", families);
    return judge_served(tls, "peer", served, families);
  }
  presented.merge(net::flaws_of_own_certificate(tls, served));
  add_flaws(presented, settings.certificate, "peer", families);
}

}  // namespace

void MemberTls::collect(const config::Config& config, const std::vector<std::string>& peer_urls,
                        Families& families) const {
  if (clients) {
    collect_files(*clients, {"server", nullptr, "client-ca", "client-crl"}, families);
    judge_served(*clients, "server", {.hosts = dialled_hosts(config.advertise_client_urls)}, families);
  }
  if (!peers) return;
  collect_files(*peers, {"peer", "peer-client", "peer-ca", "peer-crl"}, families);
  if (std::ranges::any_of(config.listen_peer_urls, &config::Url::tls)) judge_for_peers(*peers, peer_urls, families);
}

}  // namespace etcdpp::server
