#include <etcdpp/config/etcd_service.h>

#include <array>
#include <random>

#include <doctest/doctest.h>

namespace etcdpp::config {
namespace {

std::string service_dir(std::string_view defaults) {
  return data_dir_of_etcd_service(defaults, base::posix_env());
}

TEST_CASE("etcd service: without settings, the directory is that of Debian's unit") {
  CHECK(service_dir("") == "/var/lib/etcd/default");
  CHECK(service_dir("## it's a comment\n# ETCD_DATA_DIR=\"/a\n; ETCD_DATA_DIR=/b\nno variable\nETCD_NAME=m1") ==
        "/var/lib/etcd/default");
}

TEST_CASE("etcd service: variables are read as systemd and the shell read them") {
  CHECK(service_dir("# don't\nETCD_DATA_DIR=/a\n ETCD_DATA_DIR = \"/srv/my etcd\" \n") == "/srv/my etcd");
  CHECK(service_dir("export ETCD_DATA_DIR='/srv/\\etcd'") == "/srv/\\etcd");
  CHECK(service_dir("ETCD_NAME=m1\nETCD_DATA_DIR=\n") == "/m1.etcd");
}

TEST_CASE("etcd service: flags come before variables") {
  CHECK(service_dir("DAEMON_ARGS=\"--debug \\\n --data-dir /a\"\nETCD_DATA_DIR=/b") == "/a");
  CHECK(service_dir("DAEMON_ARGS='-data-dir=\"/a b\"\n--enable-v2'") == "/a b");
  CHECK(service_dir("DAEMON_ARGS=--data-dir") == "/var/lib/etcd/default");
}

TEST_CASE("etcd service: any text gives an absolute path") {
  constexpr std::array kPieces{
      "ETCD_DATA_DIR", "DAEMON_ARGS", "--data-dir", "export ", "=", "\n", "\\", "\"", "'", " ", "#", "-", "a"};
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): a failure must be repeatable
  for (int round = 0; round < 20000; ++round) {
    std::string text;
    for (auto count = random() % 16; count > 0; --count) text += kPieces.at(random() % kPieces.size());
    REQUIRE_MESSAGE(service_dir(text).starts_with('/'), text);
  }
}

}  // namespace
}  // namespace etcdpp::config
