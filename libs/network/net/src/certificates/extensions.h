#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/base/result.h>

#include "name_constraints.h"
#include "policies.h"

namespace etcdpp::net {

/// What the extensions of a certificate say to Go. OpenSSL's view of them is never asked: it calls some malformed that
/// Go takes, such as a usage without entries, and the other way round.
struct Extensions {
  /// The name of a critical extension that Go does not handle, or empty. Such a certificate is in no chain.
  std::string unhandled;
  /// From basicConstraints, and absent without it.
  std::optional<bool> is_authority;
  std::optional<std::int64_t> most_intermediates;
  /// What the two usages allow. One that is absent or has no entries allows everything.
  bool may_sign_certificates = true;
  bool for_servers = true;
  bool for_clients = true;
  std::string key_id;
  std::string issuer_key_id;
  AlternativeNames names;
  std::string encoded_names;
  std::optional<NameConstraints> name_constraints;
  Policies policies;
};

/// Reads the content of the sequence of extensions. It fails with Errc::kBadCertificate where Go fails.
base::Result<Extensions> read_extensions(std::string_view list);

}  // namespace etcdpp::net
