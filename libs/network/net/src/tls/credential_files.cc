#include "credential_files.h"

#include <utility>

#include <etcdpp/net/errc.h>

#include "certificates/certificate.h"
#include "certificates/file_reading.h"
#include "tls_context.h"

namespace etcdpp::net {
namespace {

constexpr int kAdvisedRsaBits = 2048;

/// Reads the files into `seen`. Returns whether their contents have changed. An error is returned only once.
base::Result<bool> read_changed(std::initializer_list<const TlsFile*> files, std::vector<std::string>& seen) {
  std::vector<std::string> contents;
  for (const TlsFile* file : files) {
    if (!file->given()) return false;
    auto content = read_tls_file(file->path);
    if (!content) {
      const std::string why = file->name() + ": " + content.error().context;
      std::vector<std::string> failure(files.size() + 1, why);
      if (std::exchange(seen, failure) == failure) return false;
      return content.error().with_context(why);
    }
    contents.push_back(std::move(*content));
  }
  if (contents == seen) return false;
  seen = std::move(contents);
  return true;
}

}  // namespace

CredentialFiles::CredentialFiles(std::shared_ptr<const TlsSettings> settings, base::Logger& logger)
    : settings_(std::move(settings)), logger_(logger) {}

base::Result<> CredentialFiles::load() {
  const std::lock_guard lock(mutex_);
  Credentials first;
  first.settings = settings_;
  ETCDPP_TRY(read_identity(settings_->certificate, settings_->key, own_, first.own));
  ETCDPP_TRY(read_identity(settings_->client_certificate, settings_->client_key, own_as_client_, first.own_as_client));
  ETCDPP_TRY(read_trusted(first));
  if (const auto read = read_revoked(first); !read) {
    revoked_.usable = false;
    logger_.warn("all client certificates are refused until the revocation list can be read",
                 {{"error", read.error().details()}});
  }
  if (first.own) return publish(std::move(first));
  // Most members without a certificate never dial with TLS, so they need not pay for the start of OpenSSL.
  present_ = std::make_shared<const Credentials>(std::move(first));
  return {};
}

std::shared_ptr<const Credentials> CredentialFiles::present() {
  const std::lock_guard lock(mutex_);
  Credentials next = *present_;
  const auto complain = [this](const base::Error& error) {
    logger_.warn("a TLS file has become unusable; its last good content stays in force", {{"error", error.details()}});
  };
  std::vector<std::pair<const TlsFile*, Source*>> changed;
  const auto note = [&](const TlsFile& file, Source& source, const base::Result<bool>& read) {
    if (!read) {
      source.usable = false;
      complain(read.error());
    } else if (*read) {
      changed.emplace_back(&file, &source);
    }
  };
  const TlsSettings& settings = *settings_;
  note(settings.certificate, own_, read_identity(settings.certificate, settings.key, own_, next.own));
  note(settings.client_certificate, own_as_client_,
       read_identity(settings.client_certificate, settings.client_key, own_as_client_, next.own_as_client));
  note(settings.trusted, trusted_, read_trusted(next));
  note(settings.revoked, revoked_, read_revoked(next));
  if (changed.empty() && next.dialling && next.revoked_error == present_->revoked_error) return present_;
  const auto published = publish(std::move(next));
  if (!published) complain(published.error());
  for (const auto& [file, source] : changed) {
    source->usable = published.has_value();
    if (published) logger_.info("reloaded a TLS file", {{"flag", file->flag}, {"path", file->path}});
  }
  return present_;
}

std::vector<TlsFileState> CredentialFiles::states() {
  const TlsSettings& settings = *settings_;
  if (!settings.certificate.given() && !settings.trusted.given()) return {};
  present();
  const std::lock_guard lock(mutex_);
  using enum TlsFileState::Kind;
  std::vector<TlsFileState> found{{kOwn, settings.certificate.path, own_.usable},
                                  {kOwnAsClient, settings.client_certificate.path, own_as_client_.usable},
                                  {kTrusted, settings.trusted.path, trusted_.usable},
                                  {kRevoked, settings.revoked.path, revoked_.usable}};
  std::erase_if(found, [](const TlsFileState& state) { return state.path.empty(); });
  return found;
}

base::Result<> CredentialFiles::publish(Credentials next) {
  if (next.own) {
    ETCDPP_ASSIGN(next.listening, make_context(next, CertificateRole::kServer));
  }
  ETCDPP_ASSIGN(next.dialling, make_context(next, CertificateRole::kClient));
  present_ = std::make_shared<const Credentials>(std::move(next));
  return {};
}

base::Result<> CredentialFiles::accept(const Omissions& omissions, bool replaces, Source& source) {
  if (replaces && omissions.broken > source.broken) return base::Error(Errc::kBadTlsFile, omissions.last_broken);
  source.broken = omissions.broken;
  for (const std::string& part : omissions.parts)
    logger_.warn("a part of a TLS file cannot be used", {{"detail", part}});
  return {};
}

base::Result<bool> CredentialFiles::read_identity(const TlsFile& certificate, const TlsFile& key, Source& source,
                                                  std::shared_ptr<const Identity>& part) {
  ETCDPP_ASSIGN(const bool changed, read_changed({&certificate, &key}, source.seen));
  if (!changed) return false;
  Omissions omissions;
  ETCDPP_ASSIGN(Identity identity,
                parse_identity({certificate.name(), source.seen[0]}, {key.name(), source.seen[1]}, omissions));
  if (const std::string& name = identity.chain[0].facts().common_name;
      !name.empty() && !settings_->why_no_common_name.empty()) {
    return base::Error(Errc::kBadTlsFile, certificate.name() + ": cert has non empty Common Name (" + shown(name) + ")")
        .with_next_step(settings_->why_no_common_name);
  }
  ETCDPP_TRY(accept(omissions, part != nullptr, source));
  warn_about(identity.chain, certificate);
  part = std::make_shared<const Identity>(std::move(identity));
  return true;
}

base::Result<bool> CredentialFiles::read_trusted(Credentials& next) {
  const TlsFile& file = settings_->trusted;
  ETCDPP_ASSIGN(const bool changed, read_changed({&file}, trusted_.seen));
  if (!changed) return false;
  Omissions omissions;
  ETCDPP_ASSIGN(Certificates trusted, parse_trusted({file.name(), trusted_.seen[0]}, omissions));
  if (trusted.empty()) {
    // etcd starts with such a file.
    if (next.trusted) return base::Error(Errc::kBadTlsFile, omissions.parts.front());
    trusted_.usable = false;
  }
  ETCDPP_TRY(accept(omissions, next.trusted != nullptr, trusted_));
  warn_about(trusted, file);
  next.trusted = std::make_shared<const Certificates>(std::move(trusted));
  return true;
}

base::Result<bool> CredentialFiles::read_revoked(Credentials& next) {
  const TlsFile& file = settings_->revoked;
  const auto failed = [&next](const base::Error& error) {
    if (!next.revoked) next.revoked_error = error.details();
    return error;
  };
  const auto changed = read_changed({&file}, revoked_.seen);
  if (!changed) return failed(changed.error());
  if (!*changed) return false;
  Omissions omissions;
  auto serials = parse_revoked({file.name(), revoked_.seen[0]}, omissions);
  if (!serials) return failed(serials.error());
  ETCDPP_TRY(accept(omissions, next.revoked != nullptr, revoked_));
  next.revoked = std::make_shared<const SerialNumbers>(std::move(*serials));
  return true;
}

void CredentialFiles::warn_about(const Certificates& certificates, const TlsFile& file) {
  const std::int64_t now = wall_seconds();
  for (const Certificate& one : certificates) {
    const auto warn = [&](std::string_view message, const std::string& detail) {
      logger_.warn(message, {{"flag", file.flag}, {"path", file.path}, {"detail", one.description() + detail}});
    };
    const CertificateFacts& facts = one.facts();
    if (now < facts.not_before_seconds || now > facts.not_after_seconds) {
      warn("a certificate has expired or is not yet valid",
           " is valid from " + time_text(facts.not_before_seconds) + " to " + time_text(facts.not_after_seconds));
    }
    const EVP_PKEY* const key = X509_get0_pubkey(x509_of(one));
    if (key != nullptr && EVP_PKEY_is_a(key, "RSA") && EVP_PKEY_get_bits(key) < kAdvisedRsaBits) {
      warn("a certificate has a weak key, which many clients refuse",
           " has an RSA key of " + std::to_string(EVP_PKEY_get_bits(key)) + " bits");
    }
  }
}

}  // namespace etcdpp::net
