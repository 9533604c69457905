#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include <etcdpp/base/base64.h>

namespace etcdpp::base {

TEST_CASE("base64: both alphabets, with or without padding, and with line breaks") {
  const auto decoded = [](std::string_view text) {
    std::string out;
    return decode_base64(text, out) ? out : "!";
  };
  for (const char* foo : {"Zm9v", "Zm9\nv", "Zm9v\r\n\r\n"}) CHECK(decoded(foo) == "foo");
  for (const char* f : {"Zg==", "Zg", "Zg=\n=\n\n\n", "Zh=="}) CHECK(decoded(f) == "f");
  CHECK(decoded("-_-_") == decoded("+/+/"));
  for (const char* wrong : {"Z", "Zg=", "Z===", "====", "=", "Zg==Zg==", "Zm 9", "-/-_", "Zm9v="}) CHECK_MESSAGE(decoded(wrong) == "!", wrong);
}

TEST_CASE("base64: text that is written in pieces is the same") {
  std::string bytes;
  for (int i = 0; i < 100; ++i) bytes.push_back(static_cast<char>(i * 37));
  for (std::size_t piece = 1; piece < 10; ++piece) {
    Base64Writer writer;
    std::string text, again;
    for (std::size_t at = 0; at < bytes.size(); at += piece) writer.write(std::string_view(bytes).substr(at, piece), text);
    writer.end(text);
    CHECK(text.size() == 136);
    REQUIRE(decode_base64(text, again));
    CHECK(again == bytes);
  }
}

}  // namespace etcdpp::base
