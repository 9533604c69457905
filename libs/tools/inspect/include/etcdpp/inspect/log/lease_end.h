#pragma once

namespace etcdpp::inspect::log {

/// Why a lease ended. The WAL records an expiry as a revocation, by root if authentication is on. etcdpp marks such
/// entries (docs/formats/log-entries.md); etcd does not.
enum class LeaseEnd { kNone, kExpired, kRevoked, kExpiredOrRevoked };

/// The text that all tools show. It is empty for kNone.
constexpr const char* cause_text(LeaseEnd end) {
  switch (end) {
    case LeaseEnd::kExpired:
      return "lease expired";
    case LeaseEnd::kRevoked:
      return "lease revoked";
    case LeaseEnd::kExpiredOrRevoked:
      return "lease expired or was revoked";
    case LeaseEnd::kNone:
      break;
  }
  return "";
}

}  // namespace etcdpp::inspect::log
