#include <etcdpp/credentials/passwords.h>

#include <string>

#include <doctest/doctest.h>

#include <etcdpp/credentials/errc.h>
#include <etcdpp/credentials/login_cache.h>

namespace etcdpp::credentials {

TEST_CASE("passwords: a hash has etcd's form, a salt of its own, and matches only its password") {
  const std::string hash = *hash_password("secret", kLeastCost);
  CHECK(hash.starts_with("$2a$04$"));
  CHECK(hash.size() == 60);
  CHECK(hash != *hash_password("secret", kLeastCost));
  CHECK(password_matches("secret", hash));
  CHECK_FALSE(password_matches("secreT", hash));
  CHECK_FALSE(password_matches("", hash));
  CHECK(password_matches("", *hash_password("", kLeastCost)));
}

TEST_CASE("passwords: the same salt gives the same hash") {
  CHECK(*hash_password("a", kLeastCost, "0123456789abcdef") == *hash_password("a", kLeastCost, "0123456789abcdef"));
}

TEST_CASE("passwords: only the three prefixes of bcrypt match") {
  const std::string rest = hash_password("secret", kLeastCost)->substr(4);
  for (const char* prefix : {"$2a$", "$2b$", "$2y$"}) CHECK(password_matches("secret", prefix + rest));
  for (const char* prefix : {"$2x$", "$6$a", "$1$a", "abcd"}) CHECK_FALSE(password_matches("secret", prefix + rest));
  CHECK_FALSE(password_matches("secret", ""));
  CHECK_FALSE(password_matches("secret", "$2a$" + rest.substr(0, 40)));
  CHECK_FALSE(password_matches("secret", "$2a$99" + rest.substr(2)));
  CHECK_FALSE(password_matches("secret", "$2a$04$" + std::string(53, '\0')));
}

TEST_CASE("passwords: a login uses the first 72 bytes, and a new password may not have more") {
  const std::string longest(72, 'x');
  const std::string hash = *hash_password(longest, kLeastCost);
  CHECK(password_matches(longest + std::string(1000, 'y'), hash));
  CHECK_FALSE(password_matches(longest.substr(1), hash));
  CHECK(hash_password(longest + "x", kLeastCost).error().code == Errc::kPasswordTooLong);
}

TEST_CASE("passwords: a zero byte does not end a password") {
  const std::string with_zero("ab\0cd", 5);
  CHECK(hash_password(with_zero, kLeastCost).error().code == Errc::kPasswordWithZeroByte);
  CHECK_FALSE(password_matches(with_zero, *hash_password("ab", kLeastCost)));
}

TEST_CASE("login cache: it knows a password only together with its hash") {
  LoginCache cache;
  cache.add("pass", "hash");
  CHECK(cache.contains("pass", "hash"));
  CHECK_FALSE(cache.contains("pass", "other"));
  CHECK_FALSE(cache.contains("other", "hash"));
  CHECK_FALSE(cache.contains("ass", "hashp"));
  cache.clear();
  CHECK_FALSE(cache.contains("pass", "hash"));
}

TEST_CASE("recent: it forgets what is not used, and keeps what is") {
  Recent<int> recent(1000);
  recent.add("used", 1);
  recent.add("unused", 2);
  for (int i = 0; i < 100; ++i) {
    recent.add(std::to_string(i), i);
    REQUIRE(recent.find("used") != nullptr);
  }
  CHECK(*recent.find("used") == 1);
  CHECK(recent.find("unused") == nullptr);
}

}  // namespace etcdpp::credentials
