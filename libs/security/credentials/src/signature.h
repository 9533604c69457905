#pragma once

#include <openssl/types.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/result.h>

namespace etcdpp::credentials {

/// `digest` is a name of OpenSSL. The result is empty if OpenSSL fails.
std::string hmac(const char* digest, std::string_view key, std::string_view message);

/// One algorithm of RFC 7518 or RFC 8037 with its key. Threads: any.
class Signature {
 public:
  struct Algorithm;
  /// The keys are the contents of their files: PEM, or for HS256 to HS512 the secret itself as `private_key`. One of
  /// them may be empty. The error is kBadTokenOptions, with the reason.
  static base::Result<Signature> create(std::string_view method, std::string_view public_key,
                                        std::string_view private_key);

  std::string_view method() const;
  const std::vector<std::string>& skipped() const { return skipped_; }
  /// Errors: kVerifyOnly and kCannotSign.
  base::Result<std::string> sign(std::string_view message) const;
  bool verify(std::string_view message, std::string_view signature) const;

 private:
  explicit Signature(const Algorithm& algorithm) : algorithm_(&algorithm) {}

  const Algorithm* algorithm_;
  std::string secret_;
  std::shared_ptr<EVP_PKEY> key_;
  std::vector<std::string> skipped_;
  bool can_sign_ = false;
};

}  // namespace etcdpp::credentials
