#include <etcdpp/net/certificates.h>

#include <cstdlib>
#include <set>
#include <sstream>

#include <etcdpp/base/env.h>

#include "certificate.h"
#include "file_reading.h"
#include "tls_files.h"

namespace etcdpp::net {
namespace {

/// The places of the distributions of Linux. The first file that exists counts, and all directories.
constexpr const char* kRootFiles[] = {"/etc/ssl/certs/ca-certificates.crt",
                                      "/etc/pki/tls/certs/ca-bundle.crt",
                                      "/etc/ssl/ca-bundle.pem",
                                      "/etc/pki/tls/cacert.pem",
                                      "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                                      "/etc/ssl/cert.pem"};
constexpr const char* kRootDirectories = "/etc/ssl/certs:/etc/pki/tls/certs";

std::string variable_or(const char* name, const char* otherwise) {
  const char* const value = std::getenv(name);
  return value != nullptr && *value != '\0' ? value : otherwise;
}

Certificates read_system_roots() {
  Certificates roots;
  std::set<std::string> known;
  std::string bundle;
  const auto add = [&](const std::string& path) {
    const auto content = read_tls_file(path);
    if (!content) return false;
    // Most files of the directories are parts of the bundle, and parsing is slow.
    if (bundle.contains(*content)) return true;
    if (bundle.empty()) bundle = *content;
    for (Certificate& root : parse_usable_certificates(*content)) {
      if (known.insert(root.pem()).second) roots.push_back(std::move(root));
    }
    return true;
  };
  for (const char* usual : kRootFiles) {
    if (add(variable_or("SSL_CERT_FILE", usual))) break;
  }
  std::istringstream directories(variable_or("SSL_CERT_DIR", kRootDirectories));
  for (std::string directory; std::getline(directories, directory, ':');) {
    const auto names = base::posix_env().list(directory);
    if (!names) continue;
    directory += '/';
    for (const std::string& name : *names) add(directory + name);
  }
  return roots;
}

}  // namespace

const Certificates& system_roots() {
  // It is never destroyed, because OpenSSL may have cleaned up before.
  static const Certificates& roots = *new Certificates(read_system_roots());
  return roots;
}

}  // namespace etcdpp::net
