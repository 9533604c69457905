#include "introduction.h"

#include <doctest/doctest.h>

using namespace etcdpp;
using namespace etcdpp::transport;

namespace {

const Transport::Options kSelf{.id = 1, .cluster_id = 0xabc, .version = "3.7.4", .peer_urls = {"http://a:1", "http://b:2"}};

std::string refusal_of(net::HttpHeaders headers) {
  net::HttpRequest request;
  request.headers = std::move(headers);
  return std::string(find_refusal(request, kSelf).value_or("none"));
}

}  // namespace

TEST_CASE("transport: members refuse each other for the same reasons as etcd's, and refuse etcd 3.4") {
  CHECK(refusal_of(introduce(kSelf)) == "none");
  CHECK(refusal_of({{"x-server-version", "3.5.0"}, {"x-min-cluster-version", "2.3.0"}, {"x-etcd-cluster-id", "abc"}}) == "none");
  CHECK(refusal_of({{"X-Server-Version", "3.4.23"}, {"X-Min-Cluster-Version", "3.0.0"}, {"X-Etcd-Cluster-ID", "abc"}}) == kIncompatibleVersion);
  CHECK(refusal_of({{"X-Server-Version", "9.9.9"}, {"X-Min-Cluster-Version", "3.7.9"}, {"X-Etcd-Cluster-ID", "abc"}}) == "none");
  CHECK(refusal_of({{"X-Server-Version", "3.8.0"}, {"X-Min-Cluster-Version", "3.8.0"}, {"X-Etcd-Cluster-ID", "abc"}}) == kIncompatibleVersion);
  CHECK(refusal_of({{"X-Server-Version", "2.3.8"}, {"X-Min-Cluster-Version", "2.3.0"}, {"X-Etcd-Cluster-ID", "abc"}}) == kIncompatibleVersion);
  CHECK(refusal_of({{"X-Etcd-Cluster-ID", "abc"}}) == kIncompatibleVersion);
  // etcd closes the connection.
  CHECK(refusal_of({{"X-Server-Version", "bad"}, {"X-Min-Cluster-Version", "3.0.0"}, {"X-Etcd-Cluster-ID", "abc"}}) == kIncompatibleVersion);
  CHECK(refusal_of({{"X-Server-Version", "3.7.4"}, {"X-Min-Cluster-Version", "3.0.0"}, {"X-Etcd-Cluster-ID", "abd"}}) == kClusterIdMismatch);
  CHECK(refusal_of({{"X-Server-Version", "3.7.4"}, {"X-Min-Cluster-Version", "3.0.0"}}) == kClusterIdMismatch);
}

TEST_CASE("transport: versions, ids and URLs are read from headers") {
  CHECK(MinorVersion::parse("3.7.0-rc.0") == MinorVersion{3, 7});
  for (const char* bad : {"", "3", "3.7", "3.7.", "v3.7.0", "3.7.0x", "-3.7.0", "3..7"}) CHECK_MESSAGE(!MinorVersion::parse(bad), bad);
  CHECK(has_streams({{"X-Server-Version", "3.0.0"}}));
  CHECK(!has_streams({}));
  CHECK(parse_id("ff4f410f24065981") == 0xff4f410f24065981u);
  CHECK(parse_id("0001") == 1u);
  for (const char* bad : {"", "zzz", "-1", "0x1", "1ffffffffffffffff", "1 "}) CHECK_MESSAGE(!parse_id(bad), bad);
  CHECK(split_urls("http://a:1,http://b:2") == std::vector<std::string>{"http://a:1", "http://b:2"});
  CHECK(split_urls(",,").empty());
}
