#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/base/result.h>

#include "signature.h"

namespace etcdpp::objects {

/// Credentials as a program or a service hands them out. The functions here are pure.
/// Errors: kBadSettings. They never repeat the input.
struct IssuedCredentials {
  Credentials keys;
  std::optional<std::int64_t> expiry_milliseconds{};
};

/// Checks the keys, and trims them, because a secret of Kubernetes often ends with a line feed. `names` is what the
/// error calls the key id and the secret.
base::Result<Credentials> checked_keys(const Credentials& given, const std::string& names);

enum class JsonFormat { kProcess, kMetadata };
base::Result<IssuedCredentials> parse_credential_json(std::string_view text, JsonFormat format);

}  // namespace etcdpp::objects
