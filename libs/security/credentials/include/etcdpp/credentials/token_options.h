#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/result.h>

namespace etcdpp::credentials {

/// The value of --auth-token: "simple", "jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=10m", or "" for no
/// tokens.
struct TokenOptions {
  enum class Kind { kNone, kSimple, kJwt };

  /// The error is kBadTokenOptions, with the reason. The method and the files are checked by Jwt.
  static base::Result<TokenOptions> parse(std::string_view text);

  Kind kind = Kind::kNone;
  std::string sign_method;
  std::string public_key_file;
  std::string private_key_file;
  base::Duration ttl = std::chrono::minutes(5);
  /// The names of options that have no effect. As in etcd, they are no error.
  std::vector<std::string> ignored;
};

}  // namespace etcdpp::credentials
