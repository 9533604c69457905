#include "peer_urls.h"

#include <optional>

#include <doctest/doctest.h>

namespace etcdpp::ctl {

TEST_CASE("peer URLs: only a proven difference counts") {
  const auto compare = [](const std::vector<std::string>& stored, const std::vector<std::string>& advertised) {
    return compare_peer_urls(stored, advertised, [](const std::string& host) -> std::optional<std::string> {
      if (host.starts_with("unknown")) return std::nullopt;
      return host == "m1:2380" ? "10.0.0.1:2380" : host;
    });
  };
  CHECK(compare({"http://unknown:1", "unix://a:1"}, {"unix://a:1", "http://unknown:1"}) == PeerUrlMatch::kSame);
  CHECK(compare({"http://m1:2380"}, {"http://10.0.0.1:2380"}) == PeerUrlMatch::kSame);
  CHECK(compare({"http://localhost:2380"}, {"http://m1:2380"}) == PeerUrlMatch::kDifferent);
  CHECK(compare({"http://unknown:2380"}, {"https://unknown:2380"}) == PeerUrlMatch::kDifferent);
  CHECK(compare({"http://unknown:2380"}, {"http://m1:2380"}) == PeerUrlMatch::kUnresolved);
  CHECK(compare({"http://m1:2380"}, {"http://localhost:2380"}) == PeerUrlMatch::kFlagUnset);
  CHECK(compare({"http://m1:2380"}, {}) == PeerUrlMatch::kNotCompared);
}

}  // namespace etcdpp::ctl
