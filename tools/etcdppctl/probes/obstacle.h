#pragma once

#include <string_view>

namespace etcdpp::ctl {

/// What has kept a question from being answered at an address: a question of this program, or of one member to another.
enum class Obstacle {
  kNone,

  // No process has shown itself.
  kNotStarted,  ///< the member has never told its addresses
  kNoAddress,   ///< its address is not known, or makes no sense
  kNameNotFound,
  kRefused,      ///< the machine says that nothing listens
  kUnreachable,  ///< there is no route, or the connection timed out
  kSilent,       ///< the connection was accepted, which the kernel also does for a frozen process
  kClosed,       ///< the connection was closed without an answer

  // Something else answers.
  kStranger,
  kBrokenProxy,
  kGrpcProxy,
  kOtherMember,
  kOtherCluster,

  // A process is there, and TLS fails.
  kTlsNeeded,
  kTlsNotOffered,
  kCertificateExpired,
  kCertificateUntrusted,
  kCertificateWrongName,
  kCertificateUnfit,
  kOwnCertificateMissing,
  kOwnCertificateRefused,
  kTls,

  // A member is there.
  kLoginNeeded,
  kLoginRefused,
  kNotPermitted,
  kLoginWaits,  ///< a login needs a majority
  kNoGrpc,      ///< only its /metrics answers
  kRefusal,     ///< it has answered with another error

  kOther,
};

/// Whether only a process that runs at the address can have caused this.
inline bool shows_a_process(Obstacle obstacle) {
  return obstacle >= Obstacle::kTlsNeeded && obstacle <= Obstacle::kRefusal;
}

/// Whether the address is known, and nothing at all has come from it.
inline bool is_silence(Obstacle obstacle) {
  return obstacle >= Obstacle::kRefused && obstacle <= Obstacle::kClosed;
}

/// The name in JSON, such as "refused".
std::string_view name_of(Obstacle obstacle);
/// A clause for people, such as "no process listens there (connection refused)".
std::string_view words_of(Obstacle obstacle);
/// The obstacle for the name of a net::ConnectFault, or for a `reason` of the metric etcdpp_peer_unreachable. An
/// unknown one is kOther.
Obstacle obstacle_of_reason(std::string_view reason);

}  // namespace etcdpp::ctl
