#include "credential_files.h"

#include <utility>

#include <etcdpp/net/errc.h>

#include "certificates/certificate.h"
#include "tls_context.h"

namespace etcdpp::net {
namespace {

constexpr int kAdvisedRsaBits = 2048;
constexpr const char* kHalfWritten = "it has an incomplete PEM block, or none";

base::Error error_in(const TlsFile& file, const std::string& why) {
  return {Errc::kBadTlsFile, file.name() + ": " + why};
}

template <typename T>
base::Result<T> naming(const TlsFile& file, base::Result<T> result) {
  if (!result) return error_in(file, result.error().context);
  return result;
}

/// Reads the files into `seen`. Returns whether their contents have changed. An error is returned only once.
base::Result<bool> read_changed(std::initializer_list<const TlsFile*> files, std::vector<std::string>& seen) {
  std::vector<std::string> contents;
  for (const TlsFile* file : files) {
    if (!file->given()) return false;
    auto content = naming(*file, read_tls_file(file->path));
    if (!content) {
      std::vector<std::string> failure(files.size() + 1, content.error().context);
      if (std::exchange(seen, failure) == failure) return false;
      return content.error();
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
    logger_.warn("all client certificates are refused until the revocation list can be read",
                 {{"error", read.error().context}});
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
    logger_.warn("a TLS file has become unusable; its last good content stays in force", {{"error", error.context}});
  };
  bool changed = !next.dialling;
  const auto note = [&](const TlsFile& file, const base::Result<bool>& read) {
    if (!read) return complain(read.error());
    if (*read) logger_.info("reloaded a TLS file", {{"flag", file.flag}, {"path", file.path}});
    changed |= *read;
  };
  const TlsSettings& settings = *settings_;
  note(settings.certificate, read_identity(settings.certificate, settings.key, own_, next.own));
  note(settings.client_certificate,
       read_identity(settings.client_certificate, settings.client_key, own_as_client_, next.own_as_client));
  note(settings.trusted, read_trusted(next));
  note(settings.revoked, read_revoked(next));
  if (changed || next.revoked_error != present_->revoked_error) {
    if (const auto published = publish(std::move(next)); !published) complain(published.error());
  }
  return present_;
}

base::Result<> CredentialFiles::publish(Credentials next) {
  if (next.own) {
    ETCDPP_ASSIGN(next.listening, make_context(next, CertificateRole::kServer));
  }
  ETCDPP_ASSIGN(next.dialling, make_context(next, CertificateRole::kClient));
  present_ = std::make_shared<const Credentials>(std::move(next));
  return {};
}

base::Result<bool> CredentialFiles::read_identity(const TlsFile& certificate, const TlsFile& key, Seen& seen,
                                                  std::shared_ptr<const Identity>& part) {
  ETCDPP_ASSIGN(const bool changed, read_changed({&certificate, &key}, seen));
  if (!changed) return false;
  if (part && has_broken_block(seen[0])) return error_in(certificate, kHalfWritten);
  Identity identity;
  ETCDPP_ASSIGN(identity.chain, naming(certificate, parse_certificates(seen[0])));
  ETCDPP_ASSIGN(identity.key, naming(key, parse_private_key(seen[1])));
  if (X509_check_private_key(x509_of(identity.chain[0]), identity.key.get()) != 1) {
    ERR_clear_error();
    return error_in(key, "tls: private key does not match public key of " + identity.chain[0].description() +
                             ", which is the first in " + certificate.name());
  }
  warn_about(identity.chain, certificate);
  part = std::make_shared<const Identity>(std::move(identity));
  return true;
}

base::Result<bool> CredentialFiles::read_trusted(Credentials& next) {
  const TlsFile& file = settings_->trusted;
  ETCDPP_ASSIGN(const bool changed, read_changed({&file}, trusted_));
  if (!changed) return false;
  ETCDPP_ASSIGN(Certificates trusted, naming(file, parse_trusted(trusted_[0])));
  if (trusted.empty() || has_broken_block(trusted_[0])) {
    if (next.trusted) return error_in(file, kHalfWritten);
    // etcd starts with such a file.
    logger_.warn("the file of trusted certificates has an incomplete PEM block, or none",
                 {{"flag", file.flag}, {"path", file.path}, {"certificates", trusted.size()}});
  }
  warn_about(trusted, file);
  next.trusted = std::make_shared<const Certificates>(std::move(trusted));
  return true;
}

base::Result<bool> CredentialFiles::read_revoked(Credentials& next) {
  const TlsFile& file = settings_->revoked;
  const auto failed = [&next](const base::Error& error) {
    if (!next.revoked) next.revoked_error = error.context;
    return error;
  };
  const auto changed = read_changed({&file}, revoked_);
  if (!changed) return failed(changed.error());
  if (!*changed) return false;
  auto serials = naming(file, parse_revoked(revoked_[0]));
  if (!serials) return failed(serials.error());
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
