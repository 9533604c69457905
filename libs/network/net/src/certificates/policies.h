#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>

#include <etcdpp/net/certificates.h>

namespace etcdpp::net {

/// What the four extensions about policies say. A policy is the content of its object identifier.
struct Policies {
  std::set<std::string> own;
  /// What the certificates below call a policy.
  std::map<std::string, std::set<std::string>> mappings;
  /// After how many further certificates each rule begins to hold. Negative: never.
  std::int64_t require_explicit = -1;
  std::int64_t inhibit_mapping = -1;
  std::int64_t inhibit_any = -1;
};

/// Whether a chain, the leaf first, has a policy throughout if it demands one (RFC 5280, 6.1). Any policy will do, so
/// only the lowest level of the RFC's tree is kept. The last certificate is the trusted one, and does not count.
bool has_valid_policies(std::span<const Certificate* const> chain);

}  // namespace etcdpp::net
