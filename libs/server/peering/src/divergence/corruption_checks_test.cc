#include <etcdpp/peering/corruption_checks.h>

#include <doctest/doctest.h>

namespace etcdpp::server {

TEST_CASE("corruption checks: only a majority of all members can blame one of them") {
  const mvcc::KeyValueHash own{.hash = 7, .compact_revision = 10, .revision = 20}, other{.hash = 8, .compact_revision = 10, .revision = 20};
  const PeerHashes answers{{2, {own}}, {3, {other}}};
  CHECK(minority_of(1, own, answers, 3) == std::vector<raft::NodeId>{3});
  CHECK(minority_of(1, own, answers, 5) == std::vector{raft::kNone});
  CHECK(minority_of(1, own, {{2, {own}}}, 5).empty());
}

}  // namespace etcdpp::server
