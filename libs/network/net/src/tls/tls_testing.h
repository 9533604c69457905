#pragma once

#include <algorithm>
#include <memory>
#include <mutex>
#include <string>
#include <variant>
#include <vector>

#include <etcdpp/net/tls.h>

#include "support/test_certificates.h"

namespace etcdpp::net {

/// Keeps each line as its message, followed by the texts of its fields.
class KeptLog final : public base::Logger {
 public:
  bool enabled(base::LogLevel) const override { return true; }
  void write(base::LogLevel, std::string_view, std::string_view message, std::initializer_list<base::LogField> fields,
             std::source_location) override {
    std::string line(message);
    for (const base::LogField& field : fields) {
      if (const auto* text = std::get_if<std::string>(&field.value)) line += " " + *text;
    }
    const std::lock_guard lock(mutex_);
    lines_.push_back(std::move(line));
  }
  long count(std::string_view words) const {
    const std::lock_guard lock(mutex_);
    return std::ranges::count_if(lines_, [words](const std::string& line) { return line.contains(words); });
  }

 private:
  mutable std::mutex mutex_;
  std::vector<std::string> lines_;
};

/// A CA, and settings with files for those who trust it.
struct TestAuthority {
  /// The certificate and its key are in the file `name`.
  TlsSettings settings(const std::string& name, const test::TestCertificate& own) const {
    TlsSettings made;
    made.certificate = {folder.write(name, own.key_pem() + own.pem()), "--cert"};
    made.key = {folder.path(name), "--key"};
    made.trusted = {trusted, "--cacert"};
    return made;
  }
  TlsSettings settings(const std::string& name) const { return settings(name, ca.issue(name)); }
  std::shared_ptr<Tls> load(TlsSettings given) { return Tls::load(std::move(given), log).value(); }

  KeptLog log;
  test::CertificateFolder folder;
  test::TestCertificate ca = test::TestCertificate::authority("ca");
  std::string trusted = folder.write("ca.pem", ca.pem());
};

}  // namespace etcdpp::net
