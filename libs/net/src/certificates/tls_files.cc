#include "tls_files.h"

#include <fcntl.h>
#include <openssl/pem.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <vector>

#include <etcdpp/net/errc.h>

#include "certificate.h"

namespace etcdpp::net {
namespace {

constexpr std::size_t kLargestTlsFile = 64u << 20;

base::Error bad_tls_file(std::string why) {
  ERR_clear_error();
  return {Errc::kBadTlsFile, std::move(why)};
}

struct PemBlock {
  std::string type;
  std::string headers;
  std::string der;
};

constexpr std::string_view kBeginOfBlock = "-----BEGIN ";

/// The blocks that can be decoded. Each is decoded alone, so that a broken one does not hide the next.
std::vector<PemBlock> pem_blocks(std::string_view pem, std::size_t* broken = nullptr) {
  std::vector<PemBlock> blocks;
  for (std::size_t begin = pem.find(kBeginOfBlock), end = 0; begin != std::string_view::npos; begin = end) {
    end = pem.find(kBeginOfBlock, begin + 1);
    if (begin > 0 && pem[begin - 1] != '\n') continue;
    const std::string_view text = pem.substr(begin, end - begin);
    const OwnedBio in(BIO_new_mem_buf(text.data(), static_cast<int>(std::min(text.size(), kLargestTlsFile))));
    char *type = nullptr, *headers = nullptr;
    unsigned char* der = nullptr;
    long size = 0;
    if (in && PEM_read_bio(in.get(), &type, &headers, &der, &size) == 1) {
      blocks.push_back({type, headers, std::string(der, der + size)});
      OPENSSL_free(type);
      OPENSSL_free(headers);
      OPENSSL_free(der);
    } else if (broken != nullptr) {
      ++*broken;
    }
  }
  ERR_clear_error();
  return blocks;
}

base::Result<std::string> read_open_file(int fd) {
  struct stat status{};
  if (::fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) return bad_tls_file("it is not a regular file");
  std::string content;
  std::array<char, 16384> piece;
  while (content.size() <= kLargestTlsFile) {
    const ssize_t got = ::read(fd, piece.data(), piece.size());
    if (got == 0) return content;
    if (got < 0 && errno != EINTR) return bad_tls_file(std::generic_category().message(errno));
    if (got > 0) content.append(piece.data(), static_cast<std::size_t>(got));
  }
  return bad_tls_file("it is larger than 64 MiB");
}

}  // namespace

base::Result<std::string> read_tls_file(const std::string& path) {
  // Without O_NONBLOCK, a named pipe would hold up the thread.
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return bad_tls_file(std::generic_category().message(errno));
  auto content = read_open_file(fd);
  ::close(fd);
  return content;
}

bool has_broken_block(std::string_view pem) {
  std::size_t broken = 0;
  pem_blocks(pem, &broken);
  return broken != 0;
}

base::Result<Certificates> parse_certificates(std::string_view pem) {
  Certificates certificates;
  for (const PemBlock& block : pem_blocks(pem)) {
    if (block.type != PEM_STRING_X509) continue;
    ETCDPP_ASSIGN(Certificate certificate, certificate_from_der(block.der));
    certificates.push_back(std::move(certificate));
  }
  if (certificates.empty())
    return base::Error(Errc::kBadCertificate, "it has no complete PEM block of the type CERTIFICATE");
  return certificates;
}

base::Result<Certificates> parse_trusted(std::string_view pem) {
  Certificates certificates;
  for (const PemBlock& block : pem_blocks(pem)) {
    auto certificate = certificate_from_der(block.der);
    if (!certificate) {
      return bad_tls_file("block " + std::to_string(certificates.size() + 1) + " (" + shown(block.type) +
                          "): " + certificate.error().context);
    }
    certificates.push_back(std::move(*certificate));
  }
  return certificates;
}

base::Result<OwnedKey> parse_private_key(std::string_view pem) {
  for (const PemBlock& block : pem_blocks(pem)) {
    if (!block.type.ends_with("PRIVATE KEY")) continue;
    if (block.type == PEM_STRING_PKCS8 || block.headers.contains("ENCRYPTED")) {
      return bad_tls_file("the key is encrypted; decrypt it with `openssl pkey`");
    }
    const auto* at = reinterpret_cast<const unsigned char*>(block.der.data());
    OwnedKey key(d2i_AutoPrivateKey(nullptr, &at, static_cast<long>(block.der.size())));
    if (!key) return bad_tls_file("tls: failed to parse private key");
    if (const std::string why = unusable_key(key.get()); !why.empty()) return bad_tls_file("it has " + why);
    ERR_clear_error();
    return key;
  }
  return bad_tls_file("it has no complete PEM block with a private key");
}

base::Result<SerialNumbers> parse_revoked(std::string_view der) {
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  const Owned<X509_CRL, X509_CRL_free> list(d2i_X509_CRL(nullptr, &at, static_cast<long>(der.size())));
  if (!list) return bad_tls_file("x509: malformed crl; it must be DER, as from `openssl crl -outform DER`");
  if (X509_CRL_get_version(list.get()) != X509_CRL_VERSION_2) {
    return bad_tls_file("x509: unsupported crl version; make a list of version 2, which has a CRL number");
  }
  SerialNumbers serials;
  const STACK_OF(X509_REVOKED)* const entries = X509_CRL_get_REVOKED(list.get());
  for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
    serials.insert(serial_text(X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i))));
  }
  return serials;
}

Certificates parse_usable_certificates(std::string_view pem) {
  Certificates certificates;
  for (const PemBlock& block : pem_blocks(pem)) {
    if (block.type != PEM_STRING_X509) continue;
    if (auto certificate = certificate_from_der(block.der)) certificates.push_back(std::move(*certificate));
  }
  return certificates;
}

}  // namespace etcdpp::net
