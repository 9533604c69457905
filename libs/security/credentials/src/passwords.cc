#include <etcdpp/credentials/passwords.h>

#include <crypt.h>
#include <openssl/crypto.h>

#include <array>
#include <cerrno>
#include <memory>

#include <etcdpp/base/assert.h>
#include <etcdpp/credentials/errc.h>

#include "kernel_random.h"

namespace etcdpp::credentials {

namespace {

constexpr std::size_t kSettingSize = 29;  // "$2a$10$" and the salt
constexpr std::size_t kHashSize = 60;
constexpr std::size_t kVariantAt = 2;

/// Returns the hash with the prefix "$2a$". libcrypt gets "$2b$", which is what Go computes for all three prefixes:
/// under
/// "$2a$", libcrypt changes the result for some passwords with the byte 0xff.
base::Result<std::string> bcrypt(std::string_view password, std::string setting) {
  setting[kVariantAt] = 'b';
  const auto memory = std::make_unique<crypt_data>();
  password.copy(memory->input, kLongestPassword);
  const char* const made = ::crypt_rn(memory->input, setting.c_str(), memory.get(), sizeof(crypt_data));
  const int failure = errno;
  std::string hash = made ? made : "";
  OPENSSL_cleanse(memory.get(), sizeof(crypt_data));
  if (hash.size() != kHashSize) return base::errno_error(failure, "bcrypt of libcrypt");
  hash[kVariantAt] = 'a';
  return hash;
}

}  // namespace

base::Result<> check_new_password(std::string_view password) {
  if (password.size() > kLongestPassword) return base::Error(Errc::kPasswordTooLong);
  if (password.contains('\0')) return base::Error(Errc::kPasswordWithZeroByte);
  return {};
}

base::Result<std::string> hash_password(std::string_view password, unsigned cost) {
  return hash_password(password, cost, kernel_random(kSaltBytes));
}

base::Result<std::string> hash_password(std::string_view password, unsigned cost, std::string_view salt) {
  ETCDPP_ASSERT(cost >= kLeastCost && cost <= kLargestCost && salt.size() == kSaltBytes, "bad settings for bcrypt");
  ETCDPP_TRY(check_new_password(password));
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> setting{};
  if (!::crypt_gensalt_rn("$2b$", cost, salt.data(), kSaltBytes, setting.data(), setting.size()))
    return base::errno_error(errno, "bcrypt of libcrypt");
  return bcrypt(password, setting.data());
}

bool password_matches(std::string_view password, std::string_view hash) {
  password = password.substr(0, kLongestPassword);
  const bool is_bcrypt = hash.starts_with("$2a$") || hash.starts_with("$2b$") || hash.starts_with("$2y$");
  if (!is_bcrypt || hash.size() < kHashSize || password.contains('\0')) return false;
  const auto made = bcrypt(password, std::string(hash.substr(0, kSettingSize)));
  return made && CRYPTO_memcmp(made->data() + kSettingSize, hash.data() + kSettingSize, kHashSize - kSettingSize) == 0;
}

}  // namespace etcdpp::credentials
