#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include <etcdpp/auth/state.h>
#include <etcdpp/member/loops/write_options.h>
#include <etcdpp/net/grpc_call.h>

namespace etcdpp::server {

/// Who has made a call. Only the Gate can put a user into it, and a service needs it to read keys or to propose. So no
/// path of a request can go round the check.
///
/// Threads: any; it is a plain value. It contains no token.
class Caller {
 public:
  /// A caller that has shown nothing. While authentication is on, it has no rights.
  static Caller nobody() { return {}; }

  /// How the caller has shown who it is.
  enum class Proof : std::uint8_t {
    kNone,      ///< It has shown nothing, or authentication is off.
    kBadToken,  ///< Its token is malformed, unknown or expired. It can neither read nor propose.
    kSimpleToken,
    kSignedToken,  ///< A JWT. It is valid only for the auth revision that it names.
    kCertificate,
    kEarlierCall,  ///< See lasting().
  };

  Proof proof() const { return proof_; }
  /// Whether there is a user. It need not exist, and its name may be empty.
  bool known() const { return proof_ != Proof::kNone && proof_ != Proof::kBadToken; }
  const std::string& user() const { return user_; }
  /// The auth revision for which the proof holds, or 0 without a user.
  std::uint64_t revision() const { return revision_; }
  /// Both together. The result refers to this object.
  auth::Identity identity() const { return {user_, revision_}; }

  /// The same user, for requests that the member makes for it later (LocalClient). They are judged by the rights that
  /// the user has then, even if its token has expired meanwhile. Use it only after a request of this caller has passed.
  Caller lasting() const { return known() ? Caller(Proof::kEarlierCall, user_, revision_) : *this; }
  /// Those of the Origin, for a write of a LocalClient. Otherwise, the defaults.
  const WriteOptions& write_options() const { return write_options_; }

 private:
  friend class Gate;
  Caller() = default;
  Caller(Proof proof, std::string user, std::uint64_t revision)
      : user_(std::move(user)), revision_(revision), proof_(proof) {}

  std::string user_;
  std::uint64_t revision_ = 0;
  WriteOptions write_options_;
  Proof proof_ = Proof::kNone;
};

/// For whom a LocalClient makes a call: the caller of another call, and what the audit log says about its connection.
struct Origin {
  static Origin of(const net::GrpcCall& call, Caller caller) {
    const net::TlsPeer* const tls = call.connection_tls();
    return {
        std::move(caller), std::string(call.peer()), tls ? *tls : net::TlsPeer(), {.connection = call.connection_id()}};
  }

  Caller caller;
  std::string address;
  net::TlsPeer tls;
  WriteOptions write_options{};
};

}  // namespace etcdpp::server
