#include <etcdpp/credentials/simple_tokens.h>

#include <chrono>
#include <string>

#include <doctest/doctest.h>

namespace etcdpp::credentials {

namespace {
base::Instant second(int n) {
  return base::Instant(std::chrono::seconds(n));
}
std::string log_in(SimpleTokens& tokens, std::string_view user, base::Instant now) {
  std::string token = SimpleTokens::new_prefix() + ".7";
  tokens.add(token, user, now);
  return token;
}
}  // namespace

TEST_CASE("simple tokens: a token names the index before its entry") {
  CHECK(SimpleTokens::entry_of("abcdefghijklmnop.7") == 8);
  for (const char* bad : {"", ".7", "abcdefghijklmnop", "abcdefghijklmnop.", "abcdefghijklmnop.7.1",
                          "abcdefghijklmnop.-1", "abcdefghijklmnop.18446744073709551615"})
    CHECK_FALSE(SimpleTokens::entry_of(bad));
  const std::string prefix = SimpleTokens::new_prefix();
  CHECK(SimpleTokens::entry_of(prefix + ".1") == 2);
  CHECK(prefix != SimpleTokens::new_prefix());
}

TEST_CASE("simple tokens: an entry without a prefix makes no token") {
  SimpleTokens tokens(std::chrono::seconds(10));
  tokens.add(".7", "root", second(0));
  CHECK_FALSE(tokens.user_of(".7", second(0)));
}

TEST_CASE("simple tokens: each use renews a token, and an expired one stays expired") {
  SimpleTokens tokens(std::chrono::seconds(10));
  const std::string token = log_in(tokens, "ann", second(0));
  CHECK(tokens.user_of(token, second(9)) == "ann");
  CHECK(tokens.user_of(token, second(18)) == "ann");
  CHECK_FALSE(tokens.user_of(token, second(29)));
  CHECK_FALSE(tokens.user_of(token, second(30)));
  log_in(tokens, "bob", second(30));
  CHECK(tokens.size() == 1);
}

TEST_CASE("simple tokens: above the limit, the one that was not used for longest goes") {
  SimpleTokens tokens(std::chrono::seconds(10), 2);
  const std::string first = log_in(tokens, "ann", second(0)), next = log_in(tokens, "bob", second(1));
  CHECK(tokens.user_of(first, second(2)));
  log_in(tokens, "cy", second(3));
  CHECK(tokens.user_of(first, second(4)));
  CHECK_FALSE(tokens.user_of(next, second(4)));
  CHECK(tokens.size() == 2);
}

TEST_CASE("simple tokens: those of one user, or all, can be removed") {
  SimpleTokens tokens(std::chrono::seconds(10));
  const std::string anns = log_in(tokens, "ann", second(0)), bobs = log_in(tokens, "bob", second(0));
  tokens.remove_user("ann");
  CHECK_FALSE(tokens.user_of(anns, second(0)));
  CHECK(tokens.user_of(bobs, second(0)));
  tokens.clear();
  CHECK_FALSE(tokens.user_of(bobs, second(0)));
}

}  // namespace etcdpp::credentials
