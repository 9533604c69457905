#include "obstacle.h"

#include <utility>

namespace etcdpp::ctl {
namespace {

struct ObstacleTexts {
  std::string_view name;
  std::string_view words;
};

constexpr ObstacleTexts texts_of(Obstacle obstacle) {
  using enum Obstacle;
  switch (obstacle) {
    case kNone:
      return {};
    case kNotStarted:
      return {"not-started", "it advertises no client URL"};
    case kNoAddress:
      return {"no-address", "its address is not known"};
    case kNameNotFound:
      return {"name-not-found", "its name cannot be resolved"};
    case kRefused:
      return {"refused", "no process listens there (connection refused)"};
    case kUnreachable:
      return {"unreachable", "no connection can be made"};
    case kSilent:
      return {"timed-out", "it accepts connections, but answers nothing in time"};
    case kClosed:
      return {"closed", "it closes connections without an answer"};
    case kStranger:
      return {"not-a-member", "what answers there is no member"};
    case kBrokenProxy:
      return {"broken-proxy", "a proxy answers that reaches no member"};
    case kGrpcProxy:
      return {"proxy", "it is a gRPC proxy, which hides the members"};
    case kOtherMember:
      return {"other-member", "another member answers in its place"};
    case kOtherCluster:
      return {"other-cluster", "a member of another cluster answers in its place"};
    case kTlsNeeded:
      return {"tls-needed", "it speaks TLS, but the URL does not ask for that"};
    case kTlsNotOffered:
      return {"tls-not-offered", "it does not speak TLS, but the URL asks for that"};
    case kCertificateExpired:
      return {"certificate-expired", "its certificate has expired, or is not valid yet"};
    case kCertificateUntrusted:
      return {"certificate-untrusted", "its certificate is signed by an unknown authority"};
    case kCertificateWrongName:
      return {"certificate-wrong-name", "its certificate does not name the host of the URL"};
    case kCertificateUnfit:
      return {"certificate-unfit", "its certificate has the wrong key usage, or is not allowed"};
    case kOwnCertificateMissing:
      return {"client-certificate-missing", "it demands a client certificate"};
    case kOwnCertificateRefused:
      return {"client-certificate-refused", "it refuses the certificate of the caller"};
    case kTls:
      return {"tls", "the TLS handshake fails"};
    case kLoginNeeded:
      return {"login-needed", "it demands a login"};
    case kLoginRefused:
      return {"login-refused", "it refuses the login"};
    case kNotPermitted:
      return {"not-permitted", "it does not permit the question"};
    case kLoginWaits:
      return {"login-timed-out", "the login, which needs a quorum, timed out"};
    case kNoGrpc:
      return {"no-grpc", "its /metrics answers, but gRPC does not"};
    case kRefusal:
      return {"error", "it answers with an error"};
    case kOther:
      break;
  }
  return {"other", "the connection fails"};
}

}  // namespace

std::string_view name_of(Obstacle obstacle) {
  return texts_of(obstacle).name;
}

std::string_view words_of(Obstacle obstacle) {
  return texts_of(obstacle).words;
}

Obstacle obstacle_of_reason(std::string_view reason) {
  using enum Obstacle;
  constexpr std::pair<std::string_view, Obstacle> kReasons[] = {
      {"refused", kRefused},
      {"timeout", kUnreachable},
      {"no_route", kUnreachable},
      {"name_not_found", kNameNotFound},
      {"silent", kSilent},
      {"closed", kClosed},
      {"not_a_member", kStranger},
      {"not_http", kStranger},
      {"certificate_expired", kCertificateExpired},
      {"certificate_unknown_authority", kCertificateUntrusted},
      {"certificate_wrong_name", kCertificateWrongName},
      {"certificate_wrong_usage", kCertificateUnfit},
      {"certificate_not_allowed", kCertificateUnfit},
      {"own_certificate_refused", kOwnCertificateRefused},
      {"no_tls", kTlsNotOffered},
      {"tls", kTls},
      {"other_cluster", kOtherCluster},
      {"other_member", kOtherMember},
      {"not_known_there", kRefusal},
      {"version", kRefusal},
  };
  for (const auto& [name, obstacle] : kReasons)
    if (name == reason) return obstacle;
  return kOther;
}

}  // namespace etcdpp::ctl
