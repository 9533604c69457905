#include <etcdpp/peering/key_dispute.h>

#include <doctest/doctest.h>

namespace etcdpp::server {
namespace {

using DisputeOutcome = DisputeVerdict::Outcome;

/// Three voters with equal keys at revision 10, compacted to 4.
KeyDispute no_dispute() {
  const mvcc::KeyValueHash hash{.hash = 7, .compact_revision = 4, .revision = 10};
  const PeerHashes others{{2, {hash, 10}}, {3, {hash, 10}}};
  return {.voters = 3,
          .before = {10, 4},
          .current = others,
          .caught_up = {2, 3},
          .revision = 10,
          .common = others,
          .after = StorePosition{10, 4},
          .own = hash};
}

TEST_CASE("key dispute: a member with the keys of the others is not repaired") {
  KeyDispute dispute = no_dispute();
  CHECK(judge_dispute(dispute).outcome == DisputeOutcome::kInMajority);
  dispute.common[3].of_keys.hash = 8;
  CHECK(judge_dispute(dispute).outcome == DisputeOutcome::kInMajority);
}

TEST_CASE("key dispute: every kind of difference counts, but only against a majority") {
  KeyDispute dispute = no_dispute();
  SUBCASE("the hash") {
    dispute.own->hash = 8;
  }
  SUBCASE("a higher revision") {
    dispute.before.revision = dispute.after->revision = 15;
  }
  SUBCASE("a higher compact revision") {
    dispute.before = {15, 12};
    dispute.after = dispute.before;
    dispute.own.reset();
  }
  SUBCASE("a lower revision") {
    dispute.before.revision = dispute.after->revision = 9;
    dispute.own.reset();
  }
  SUBCASE("a lower compact revision") {
    dispute.before.compact_revision = dispute.after->compact_revision = dispute.own->compact_revision = -1;
  }
  SUBCASE("leases or users") {
    dispute.diverged = true;
  }
  CHECK(judge_dispute(dispute).outcome == DisputeOutcome::kOutvoted);
  dispute.common[3].of_keys.hash = 9;
  CHECK(judge_dispute(dispute).outcome != DisputeOutcome::kOutvoted);
}

TEST_CASE("key dispute: lag is no difference") {
  KeyDispute dispute = no_dispute();
  SUBCASE("of another voter") {
    dispute.before.revision = dispute.after->revision = 15;
    dispute.caught_up = {2};
  }
  SUBCASE("of this member") {
    dispute.before.revision = 9;
    dispute.after.reset();
    dispute.own.reset();
  }
  CHECK(judge_dispute(dispute).outcome == DisputeOutcome::kUndecided);
}

TEST_CASE("key dispute: the common revision is one that a majority has") {
  const PeerHashes others{{2, {{}, 30}}, {3, {{}, 5}}, {4, {{}, 31}}, {5, {{}, 29}}};
  CHECK(common_revision(others, 5) == 29);
  CHECK(common_revision({{2, {{}, 30}}}, 3) == 30);
}

}  // namespace
}  // namespace etcdpp::server
