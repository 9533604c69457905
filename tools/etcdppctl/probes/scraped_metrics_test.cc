#include "scraped_metrics.h"

#include <doctest/doctest.h>

namespace etcdpp::ctl {

TEST_CASE("page facts: a page tells its program") {
  CHECK(parse_member_metrics("etcd_server_version{server_version=\"3.7.4\"} 1\n").program == "etcd");
  CHECK(parse_member_metrics("etcd_server_version 1\netcdpp_disk_full 0\n").program == "etcdpp");
  CHECK(parse_member_metrics("<html>\n{\n").program.empty());
  CHECK(parse_member_metrics("process_max_fds 1e300\nprocess_max_fds NaN\n").max_descriptors == 0);
}

TEST_CASE("page facts: the series of one certificate are put together") {
  const ScrapedMetrics facts = parse_member_metrics(R"(
etcdpp_certificate_expiry_timestamp_seconds{use="peer",file="/a \"b\",use=c.pem"} 1.8e+09
etcdpp_certificate_unsuitable{file="/a \"b\",use=c.pem",problem="wrong_name",use="peer"} 1
etcdpp_tls_file_unusable{file="/a \"b\",use=c.pem",use="peer"} 0
)");
  REQUIRE(facts.certificates.size() == 1);
  const CertificateFile& file = facts.certificates[0];
  CHECK(file.file == R"(/a "b",use=c.pem)");
  CHECK(file.end_seconds == 1'800'000'000);
  CHECK(file.flaws == std::vector<std::string>{"wrong_name"});
  CHECK(!file.unusable);
}

TEST_CASE("page facts: a peer whose port is closed counts as heard only while its signs are fresh") {
  const auto hears = [](const std::string& series) { return parse_member_metrics(series).hears(0xb); };
  const std::string own = "etcdpp_serving 1\n", silence = "etcdpp_peer_silence_seconds{From=\"b\"} ";
  const std::string refused = "etcdpp_peer_unreachable{To=\"b\",reason=\"refused\"} 1\n";
  CHECK(hears("etcd_network_active_peers{Local=\"a\",Remote=\"b\"} 1\n"));
  CHECK(!hears(own));
  CHECK(hears(own + silence + "2\n"));
  CHECK(!hears(own + silence + "5\n"));
  CHECK(hears(own + refused + silence + "0.1\n"));
  CHECK(!hears(own + refused + silence + "2\n"));
}

}  // namespace etcdpp::ctl
