#include <etcdpp/config/source_address.h>

#include <doctest/doctest.h>

namespace etcdpp::config {
namespace {

std::string source_for(std::string_view urls, bool gate = true) {
  Config config;
  config.feature_gates.set_member_local_addr = gate;
  config.initial_advertise_peer_urls = *parse_url_list(urls);
  return peer_source_address(config);
}

TEST_CASE("source address: it is the first advertised IP address that others can reach") {
  CHECK(source_for("http://192.0.2.1:2380") == "192.0.2.1");
  CHECK(source_for("http://0.0.0.0:1,http://127.0.0.9:1,http://192.0.2.1:1,http://192.0.2.2:1") == "192.0.2.1");
  CHECK(source_for("http://[::1]:1,http://[::]:1,http://a.example:1,https://[2001:db8::1]:1") == "2001:db8::1");
}

TEST_CASE("source address: there is none without the gate, for a name, and for a unix socket") {
  CHECK(source_for("http://192.0.2.1:2380", false).empty());
  CHECK(source_for("http://localhost:2380").empty());
  CHECK(source_for("unix://192.0.2.1:2380").empty());
}

}  // namespace
}  // namespace etcdpp::config
