#include <etcdpp/net/tls.h>

#include <algorithm>

#include <etcdpp/base/bytes.h>
#include <etcdpp/net/errc.h>

#include "tls_context.h"
#include "tls_state.h"

namespace etcdpp::net {
namespace {

base::Result<> check_pair(const TlsFile& certificate, const TlsFile& key) {
  if (certificate.given() == key.given()) return {};
  return base::Error(Errc::kBadTlsSettings, certificate.flag + " and " + key.flag + " must both be present");
}

}  // namespace

std::string TlsFile::name() const {
  return given() ? flag + " (" + base::printable(path) + ")" : flag;
}

base::Result<std::shared_ptr<Tls>> Tls::load(TlsSettings settings, base::Logger& logger) {
  ETCDPP_TRY(check_pair(settings.certificate, settings.key));
  ETCDPP_TRY(check_pair(settings.client_certificate, settings.client_key));
  const CipherList suites = cipher_list(settings.cipher_suites);
  if (suites.usable.empty() && settings.max_version == TlsVersion::k12) {
    return base::Error(Errc::kBadTlsSettings,
                       "--cipher-suites has no usable suite of TLS 1.2, and --tls-max-version allows nothing else");
  }
  if (!suites.lacking.empty() && settings.certificate.given()) {
    logger.warn("skipped cipher suites that OpenSSL does not have", {{"cipher-suites", suites.lacking}});
  }
  auto state = std::make_unique<State>(std::move(settings), logger);
  ETCDPP_TRY(state->files.load());
  if (state->settings->certificate.given()) state->pool->start();
  return std::shared_ptr<Tls>(new Tls(std::move(state)));
}

Tls::Tls(std::unique_ptr<State> state) : state_(std::move(state)) {}

Tls::~Tls() {
  state_->pool->forget(state_.get());
}

const TlsSettings& Tls::settings() const {
  return *state_->settings;
}

std::vector<CertificateExpiry> Tls::expiries() {
  std::vector<CertificateExpiry> found;
  if (!settings().certificate.given() && !settings().trusted.given()) return found;
  const auto add = [&found](CertificateExpiry::Kind kind, const TlsFile& file, const Certificates& certificates) {
    if (certificates.empty()) return;
    const auto end_of = [](const Certificate& one) { return one.facts().not_after_seconds; };
    found.push_back({kind, file.path, end_of(*std::ranges::min_element(certificates, {}, end_of))});
  };
  const std::shared_ptr<const Credentials> present = state_->files.present();
  using enum CertificateExpiry::Kind;
  if (present->own) add(kOwn, settings().certificate, present->own->chain);
  if (present->own_as_client) add(kOwnAsClient, settings().client_certificate, present->own_as_client->chain);
  if (present->trusted) add(kTrusted, settings().trusted, *present->trusted);
  return found;
}

std::vector<TlsFileState> Tls::file_states() {
  return state_->files.states();
}

void Tls::State::report_rejected(const std::string& listener, const std::string& remote, const std::string& server_name,
                                 const std::string& why, base::Instant now) {
  const auto dropped = failures.admit(listener + why, now);
  if (!dropped) return;
  logger.warn("rejected connection on " + settings->endpoint + " endpoint", {{"remote-addr", remote},
                                                                             {"server-name", server_name},
                                                                             {"error", why},
                                                                             {"address", listener},
                                                                             {"lines-dropped", *dropped}});
}

void Tls::State::report_failed_dial(const std::string& address, const std::string& why, base::Instant now) {
  const auto dropped = failures.admit(address + why, now);
  if (!dropped) return;
  logger.warn("failed to connect to " + settings->endpoint + " endpoint",
              {{"remote-addr", address}, {"error", why}, {"lines-dropped", *dropped}});
}

}  // namespace etcdpp::net
