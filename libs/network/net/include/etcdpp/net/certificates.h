#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <etcdpp/base/result.h>

namespace etcdpp::net {

/// What a certificate says. The texts are the certificate's own bytes, so escape them before they are shown.
struct CertificateFacts {
  std::string subject;      ///< "CN=m1,O=etcd"
  std::string issuer;       ///< in the same form
  std::string common_name;  ///< the last CN of the subject; it may contain zero bytes
  std::string serial;       ///< hexadecimal, in lower case
  std::vector<std::string> dns_names;
  std::vector<std::string> addresses;   ///< "10.0.0.1", "::1"
  std::int64_t not_before_seconds = 0;  ///< since 1970
  std::int64_t not_after_seconds = 0;
};

/// An X.509 certificate that Go can parse too. Copies share their data. Threads: any.
class Certificate {
 public:
  /// Only this library knows the contents.
  struct Parsed;
  explicit Certificate(std::shared_ptr<const Parsed> parsed) : parsed_(std::move(parsed)) {}
  const Parsed& parsed() const { return *parsed_; }

  const CertificateFacts& facts() const;
  /// Whether the certificate names this host. A name is compared with the DNS names only, in which "*" stands for one
  /// whole first label. An address is compared with the addresses only. The common name never counts.
  bool is_valid_for(std::string_view host) const;
  /// For messages, and safe to print: `the certificate "CN=m1" (serial 1f, issued by "CN=ca")`.
  std::string description() const;
  std::string pem() const;

 private:
  std::shared_ptr<const Parsed> parsed_;
};

using Certificates = std::vector<Certificate>;

/// The certificates of a PEM text, in their order. Other blocks, such as keys, are skipped. It fails with
/// Errc::kBadCertificate if there is none, or if one is malformed.
base::Result<Certificates> parse_certificates(std::string_view pem);

/// The authorities that the system trusts, from the places where Go looks: SSL_CERT_FILE and SSL_CERT_DIR, or the usual
/// files and directories. The first call reads them. Threads: any.
const Certificates& system_roots();

/// What a certificate is presented as. Its extended key usage must allow that.
enum class CertificateRole { kServer, kClient };

struct CertificateDemands {
  CertificateRole role = CertificateRole::kServer;
  /// The name or address that was dialled. Empty: any.
  std::string host{};
  /// What messages call the trusted certificates: "--cacert (ca.pem)".
  std::string trusted_name = "the trusted certificates";
  /// Seconds since 1970. Absent: the time of the system.
  std::optional<std::int64_t> now_seconds{};
};

enum class CertificateFault {
  kMissing,           ///< none was presented
  kUnsupported,       ///< it is malformed, or has a key or a critical extension that Go refuses
  kExpired,           ///< or not valid yet
  kUnknownAuthority,  ///< no valid chain leads to a trusted certificate
  kWrongUsage,
  kWrongHost,
  kNotAllowed,  ///< by the constraints of an authority, or by the settings
  kRevoked,
};

struct CertificateProblem {
  CertificateFault fault;
  /// One line that is safe to print. It begins with Go's words for the fault, for which operators search. Then it tells
  /// which certificate has it, and what to do.
  std::string text;
};

/// Judges the certificates that the other side has presented, the leaf first, as Go's crypto/x509 does. So files that
/// work with etcd work here, and those that etcd refuses are refused. The result is empty if they are accepted.
///
/// Each trusted certificate ends a chain, also an intermediate or the leaf itself. Issuers are found by name and
/// signature, and all candidates are tried. Of the usages, only the extended one counts, on the whole chain. Name
/// constraints hold for the alternative names of all certificates below their CA, and never for a subject.
///
/// Threads: any. Limit: at most 100 signatures are checked.
std::optional<CertificateProblem> verify_certificates(std::span<const Certificate> presented,
                                                      std::span<const Certificate> trusted,
                                                      const CertificateDemands& demands);

/// A certificate and its private key, as PEM texts.
struct KeyPair {
  std::string certificate;
  std::string key;
};

/// What a file has that cannot be used, and that Go passes over too, such as a PEM block without its end. Each entry is
/// one line that is safe to print, and begins with the path. The caller shows them as warnings.
using SkippedParts = std::vector<std::string>;

/// Reads a certificate with its intermediates, and its key, as Go's tls.LoadX509KeyPair does. Both may be in one file.
/// The result is encoded anew as plain PEM, the key in PKCS #8, which OpenSSL and gRPC take. A path may name a pipe,
/// also again and in TlsSettings: the process reads it once, and remembers its content.
///
/// Errors: Errc::kBadTlsFile, also if the key is not that of the certificate. The context begins with the path of the
/// file that is at fault. Threads: any that may wait for the disk.
base::Result<KeyPair> read_key_pair(const std::string& certificate_path, const std::string& key_path,
                                    SkippedParts& skipped);

/// Reads a file of trusted certificates, as etcd does: each PEM block must be a certificate, and there may be none.
/// Pipes, errors and threads: as for read_key_pair().
base::Result<Certificates> read_authorities(const std::string& path, SkippedParts& skipped);

/// The certificates as plain PEM, which OpenSSL and gRPC take.
std::string pem_of(std::span<const Certificate> certificates);

/// Makes a self-signed certificate for these names and addresses, like that of etcd's --auto-tls: with a key on the
/// curve P-521, and valid for `years` times 365 days.
base::Result<KeyPair> make_self_signed(const std::vector<std::string>& hosts, std::uint64_t years);

}  // namespace etcdpp::net
