#pragma once

#include <mutex>
#include <string>
#include <string_view>
#include <variant>

#include <etcdpp/base/guarded.h>
#include <etcdpp/credentials/recent.h>

namespace etcdpp::credentials {

/// Remembers which passwords have matched which hashes, so that a client that logs in again does not cost another
/// bcrypt.
///
/// It keeps neither of them, but an HMAC of both under a random key. A changed password has another hash, so the old
/// one is not found any more. Threads: any. Limit: about 13,000 logins; those that were not used for longest are
/// forgotten.
class LoginCache {
 public:
  LoginCache();

  bool contains(std::string_view password, std::string_view hash);
  /// Call this only after password_matches().
  void add(std::string_view password, std::string_view hash);
  void clear();

 private:
  std::string mark_of(std::string_view password, std::string_view hash) const;

  const std::string key_;
  std::mutex mutex_;
  Recent<std::monostate> marks_ ETCDPP_GUARDED_BY(mutex_){1 << 20};
};

}  // namespace etcdpp::credentials
