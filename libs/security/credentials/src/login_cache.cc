#include <etcdpp/credentials/login_cache.h>

#include <openssl/crypto.h>

#include <etcdpp/base/assert.h>
#include <etcdpp/credentials/passwords.h>

#include "kernel_random.h"
#include "signature.h"

namespace etcdpp::credentials {

LoginCache::LoginCache() : key_(kernel_random(32)) {}

std::string LoginCache::mark_of(std::string_view password, std::string_view hash) const {
  std::string both = std::to_string(hash.size()) + ':';
  both.reserve(both.size() + hash.size() + kLongestPassword);
  both.append(hash).append(password.substr(0, kLongestPassword));
  std::string mark = hmac("SHA256", key_, both);
  OPENSSL_cleanse(both.data(), both.size());
  ETCDPP_ASSERT(!mark.empty(), "OpenSSL has no HMAC with SHA-256");
  return mark;
}

bool LoginCache::contains(std::string_view password, std::string_view hash) {
  const std::string mark = mark_of(password, hash);
  const std::lock_guard lock(mutex_);
  return marks_.find(mark) != nullptr;
}

void LoginCache::add(std::string_view password, std::string_view hash) {
  const std::string mark = mark_of(password, hash);
  const std::lock_guard lock(mutex_);
  marks_.add(mark, {});
}

void LoginCache::clear() {
  const std::lock_guard lock(mutex_);
  marks_.clear();
}

}  // namespace etcdpp::credentials
