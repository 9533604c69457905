#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <etcdpp/base/result.h>

/// Passwords are stored as bcrypt hashes in etcd's form, "$2a$10$…". The algorithm comes from libcrypt.
///
/// Threads: any. At cost 10, each function but check_new_password() takes about 60 ms, and each step of the cost
/// doubles that. A server therefore calls them through SlowWork.
namespace etcdpp::credentials {

inline constexpr unsigned kLeastCost = 4;
inline constexpr unsigned kDefaultCost = 10;
inline constexpr unsigned kLargestCost = 31;
inline constexpr std::size_t kSaltBytes = 16;
/// bcrypt reads only so many bytes of a password.
inline constexpr std::size_t kLongestPassword = 72;

/// Errors: kPasswordTooLong as in etcd, and kPasswordWithZeroByte, because libcrypt would ignore the rest.
base::Result<> check_new_password(std::string_view password);

/// Hashes with a random salt. `cost` must be within the limits above. Errors: those of check_new_password().
base::Result<std::string> hash_password(std::string_view password, unsigned cost);
/// The same with a given salt of kSaltBytes, for members that must all get the same hash.
base::Result<std::string> hash_password(std::string_view password, unsigned cost, std::string_view salt);

/// Whether `hash` was made of the first kLongestPassword bytes of `password`. `hash` may be any bytes: only "$2a$",
/// "$2b$" and "$2y$" can match, and not the other algorithms of libcrypt.
bool password_matches(std::string_view password, std::string_view hash);

}  // namespace etcdpp::credentials
