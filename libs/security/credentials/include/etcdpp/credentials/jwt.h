#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/base/result.h>
#include <etcdpp/credentials/recent.h>
#include <etcdpp/credentials/token_options.h>

namespace etcdpp::credentials {

class Signature;

/// What a valid JWT says.
struct Claims {
  std::string user;
  /// The auth revision at the login.
  std::uint64_t revision = 0;

  bool operator==(const Claims&) const = default;
};

/// Makes and checks etcd's JSON Web Tokens (RFC 7519), with the claims `username`, `revision`, and optionally `exp` and
/// `nbf`. Only the configured algorithm is ever used, whatever a token names; a token that names another is invalid.
/// Nothing of a token is parsed as JSON before its signature has been checked.
///
/// Threads: any. A signature takes up to some milliseconds, so a server calls sign() and verify() through SlowWork.
/// Limit: the verdicts on recent tokens are kept in about 18 MB. Forged tokens do not push out genuine ones.
class Jwt {
 public:
  /// Reads the files of the keys. The error is kBadTokenOptions, with the reason.
  static base::Result<std::shared_ptr<Jwt>> load(const TokenOptions& options, base::Env& env);
  /// The same with the contents of these files, of which one may be empty.
  static base::Result<std::shared_ptr<Jwt>> create(std::string_view sign_method, std::string_view public_key,
                                                   std::string_view private_key, base::Duration ttl);
  ~Jwt();

  /// The parts of the files that are not used, such as broken blocks, for a warning.
  const std::vector<std::string>& skipped() const;

  /// `now` is the time in seconds since 1970, here and below. Errors: kVerifyOnly and kCannotSign.
  base::Result<std::string> sign(const Claims& claims, std::int64_t now);
  /// Nothing if the token is invalid at this time.
  std::optional<Claims> verify(std::string_view token, std::int64_t now);
  /// Like verify(), but quick: it returns false, and leaves `claims` alone, if a signature would have to be checked.
  bool recall(std::string_view token, std::int64_t now, std::optional<Claims>& claims);

 private:
  struct Content {
    Claims claims;
    double not_before;
    double expires;
    std::optional<Claims> at(std::int64_t now) const;
  };
  Jwt(Signature signature, base::Duration ttl);
  std::optional<Content> read(std::string_view token) const;

  const std::unique_ptr<const Signature> signature_;
  const base::Duration ttl_;
  std::mutex mutex_;
  Recent<Content> genuine_ ETCDPP_GUARDED_BY(mutex_){8 << 20};
  Recent<std::monostate> forged_ ETCDPP_GUARDED_BY(mutex_){1 << 20};
};

}  // namespace etcdpp::credentials
