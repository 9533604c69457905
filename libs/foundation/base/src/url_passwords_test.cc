#include <etcdpp/base/url_passwords.h>

#include <string>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>

namespace etcdpp::base {
namespace {

TEST_CASE("url passwords: text loses only the passwords of its URLs") {
  CHECK(without_url_passwords("dial http://ann:sesame@host:1: no") == "dial http://ann:***@host:1: no");
  CHECK(without_url_passwords("a=http://h:1,b=redis://:1@2@h,c=x://u:p/q?@h") ==
        "a=http://h:1,b=redis://:***@h,c=x://u:***@h");
  for (const char* harmless : {"", "://", "ann:x@host", "http://host:80/ann@example.com", "http://[::1]:80/a:b@c",
                               "http://host/a:b@c", "ssh://git@host:22", "http://host:80: ask ann@example.com"}) {
    CHECK(without_url_passwords(harmless) == harmless);
  }
}

TEST_CASE("url passwords: a value that should be a URL loses all that may be a secret") {
  CHECK(url_without_secrets("https://[::1]:2380") == "https://[::1]:2380");
  CHECK(url_without_secrets("http://ann:sesame@host:1") == "http://ann:***@host:1");
  CHECK(url_without_secrets("ann:sesame@host:1") == "ann:***@host:1");
  CHECK(url_without_secrets("http://sesame@host:1") == "http://***@host:1");
  CHECK(url_without_secrets("http://host:1/?password=sesame") == "http://host:1/?***");
}

TEST_CASE("url passwords: no part of a random password is left") {
  constexpr std::string_view kParts[] = {"S", "S", "1", ":", "/", "@", "?", "#", "%", ",", "[", " ", "://"};
  Random random(1);
  for (int i = 0; i < 5000; ++i) {
    std::string password;
    for (auto parts = 1 + random.below(6); parts > 0; --parts) password += kParts[random.below(std::size(kParts))];
    CAPTURE(password);
    for (const std::string& url :
         {"http://ann:" + password + "@host:1", "ann:" + password + "@host:1", "http://host:1?p=" + password}) {
      if (!url.starts_with("ann://")) REQUIRE_FALSE(url_without_secrets(url).contains('S'));
    }
    if (password.contains(' ') || password.contains("://")) continue;
    REQUIRE(without_url_passwords("to http://ann:S" + password + "@host:1 x@y") == "to http://ann:***@host:1 x@y");
  }
}

}  // namespace
}  // namespace etcdpp::base
