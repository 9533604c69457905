#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>

namespace etcdpp::net {

/// A file of TlsSettings. Messages name the flag, also if no path is given.
struct TlsFile {
  std::string path{};
  std::string flag{};  ///< "--cert-file"

  bool given() const { return !path.empty(); }
  /// For messages: "--cert-file (/etc/etcd/m1.pem)".
  std::string name() const;
};

enum class TlsVersion { k12, k13 };

/// The settings of one kind of connections, such as those with clients or those with peers. They mean what they mean in
/// etcd.
struct TlsSettings {
  /// The certificate with its intermediates, and its key. Both are PEM, and may be one file. Listeners need them.
  TlsFile certificate{};
  TlsFile key{};
  /// If given, these take their place when dialling.
  TlsFile client_certificate{};
  TlsFile client_key{};
  /// The trusted certificates. Without this file, those of the system are trusted.
  TlsFile trusted{};
  /// Revocation lists in DER or PEM, for listeners. Only their serial numbers count. While the file has never been
  /// usable, all certificates are refused.
  TlsFile revoked{};
  /// Listeners demand a certificate if this is set, or if `trusted` is given.
  bool demand_certificate = false;
  /// If one of these lists has entries, the other side's certificate must match one of them, also when dialling.
  std::vector<std::string> allowed_common_names{};
  std::vector<std::string> allowed_hosts{};
  /// What messages call the list that has entries.
  std::string allowed_flag{};
  /// What messages call the setting that turns ListenerSecurity::check_address off.
  std::string skip_address_flag{};

  /// When dialling, any certificate is accepted.
  bool skip_verification = false;
  /// When dialling, the certificate must name this instead of the URL's host.
  std::string server_name{};

  /// Go's names of the suites for TLS 1.2. Empty: all with ECDHE that Go offers by default.
  std::vector<std::string> cipher_suites{};
  TlsVersion min_version = TlsVersion::k12;
  TlsVersion max_version = TlsVersion::k13;

  /// The word in the log line "rejected connection on client endpoint".
  std::string endpoint = "client";
  /// These handshakes go before those of others.
  bool urgent = false;
  /// Unless this is empty, an own certificate with a common name is unusable, also a renewed one. Messages end with it.
  std::string why_no_common_name{};
};

/// When the certificates of a file expire.
struct CertificateExpiry {
  enum class Kind { kOwn, kOwnAsClient, kTrusted };
  Kind kind;
  std::string path;
  std::int64_t not_after_seconds;  ///< since 1970; the earliest of the file
};

/// Whether the present content of a file is in force. A key counts as a part of its certificate's file.
struct TlsFileState {
  enum class Kind { kOwn, kOwnAsClient, kTrusted, kRevoked };
  Kind kind;
  std::string path;
  bool usable;
};

/// TLS 1.2 and 1.3 for a Listener or an HttpClient. verify_certificates() judges the other side.
///
/// Each handshake reads the files, and uses them at once if their content has changed. If a file has become unusable,
/// its last good content stays in force, and the log says so. Open connections are not affected. Sessions are never
/// resumed, so each new connection is judged by the present files. The log names the cause of failed handshakes, with a
/// rate limit.
///
/// Threads: any. Handshakes run in a pool of threads named `tls-N`, which the whole process shares. Ownership:
/// the logger must outlive this object.
class Tls {
 public:
  /// Reads and checks the files. The errors (Errc::kBadTlsFile, Errc::kBadTlsSettings) name the flag and the file. What
  /// etcd starts with, such as an expired certificate, only gives a warning.
  static base::Result<std::shared_ptr<Tls>> load(TlsSettings settings, base::Logger& logger);
  ~Tls();

  const TlsSettings& settings() const;
  /// Tells about the certificates that the next handshake would use. It reads the files, so do not call it in an I/O
  /// thread.
  std::vector<CertificateExpiry> expiries();
  /// Tells about each file that is given. It reads them too.
  std::vector<TlsFileState> file_states();

  /// Only this library knows the contents.
  struct State;
  State& state() { return *state_; }

 private:
  explicit Tls(std::unique_ptr<State> state);
  const std::unique_ptr<State> state_;
};

/// Connects to "https://host:port" or "unixs://path", and tells why TLS fails there: which side refuses which
/// certificate, and which flag to look at. The result is empty if TLS works, or if nobody can be reached. This is for
/// programs whose own connections come from a library that does not tell.
///
/// Threads: it blocks the caller for at most `patience`.
std::optional<std::string> diagnose_tls(const std::string& url, std::shared_ptr<Tls> tls, base::Duration patience);

}  // namespace etcdpp::net
