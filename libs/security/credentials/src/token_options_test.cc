#include <etcdpp/credentials/token_options.h>

#include <doctest/doctest.h>

#include <etcdpp/credentials/errc.h>

namespace etcdpp::credentials {

TEST_CASE("token options: etcd's forms are read") {
  CHECK(TokenOptions::parse("")->kind == TokenOptions::Kind::kNone);
  CHECK(TokenOptions::parse("simple")->kind == TokenOptions::Kind::kSimple);
  CHECK(TokenOptions::parse("jwt,ttl=")->ttl == std::chrono::minutes(5));
  const auto options = TokenOptions::parse("jwt,pub-key=a,priv-key=b,sign-method=ES256,ttl=1h,colour=red");
  REQUIRE(options);
  CHECK(options->kind == TokenOptions::Kind::kJwt);
  CHECK(options->public_key_file == "a");
  CHECK(options->private_key_file == "b");
  CHECK(options->sign_method == "ES256");
  CHECK(options->ttl == std::chrono::hours(1));
  CHECK(options->ignored == std::vector<std::string>{"colour"});
}

TEST_CASE("token options: what etcd refuses is refused") {
  for (const char* bad : {"JWT", "jwt,", "jwt,ttl", "jwt,a=b=c", "jwt,ttl=1m,ttl=2m", "jwt,ttl=5", "simple,x"}) {
    const auto options = TokenOptions::parse(bad);
    REQUIRE_FALSE(options);
    CHECK(options.error().code == Errc::kBadTokenOptions);
  }
}

}  // namespace etcdpp::credentials
