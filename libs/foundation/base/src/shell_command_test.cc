#include <etcdpp/base/shell_command.h>

#include <doctest/doctest.h>

#include <array>
#include <cstdio>
#include <random>

namespace etcdpp::base {
namespace {

std::string output_of_shell(const std::string& command) {
  FILE* pipe = ::popen(command.c_str(), "r");
  REQUIRE(pipe != nullptr);
  std::string out;
  std::array<char, 4096> block{};
  while (const std::size_t n = std::fread(block.data(), 1, block.size(), pipe)) out.append(block.data(), n);
  CHECK(::pclose(pipe) == 0);
  return out;
}

TEST_CASE("shell command: only words that need quotes get them") {
  CHECK(ShellCommand("etcdppd").flag("--data-dir", "/srv/caf\u00e9").flag("--name", "-a").path("-b").word("").text() ==
        "etcdppd --data-dir '/srv/caf\u00e9' --name=-a ./-b ''");
}

TEST_CASE("shell command: a shell reads back any bytes, and no control character is printed") {
  std::mt19937 random(1);
  ShellCommand command("printf");
  command.word("%s|");
  std::string expected;
  for (int i = 0; i < 200; ++i) {
    std::string word(random() % 6, ' ');
    for (char& c : word) c = random() % 2 == 0 ? "'\"$`\\\n *~!"[random() % 10] : static_cast<char>(1 + random() % 255);
    command.word(word);
    expected += word + "|";
  }
  CHECK(output_of_shell(command.text()) == expected);
  CHECK(command.text().find_first_of("\033\r\b\177") == std::string::npos);
}

}  // namespace
}  // namespace etcdpp::base
