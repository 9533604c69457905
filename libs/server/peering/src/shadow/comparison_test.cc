#include <etcdpp/peering/shadow/comparison.h>

#include <doctest/doctest.h>

#include <numeric>
#include <vector>

namespace etcdpp::server {
namespace {

/// The shadow's own hash is 7. A voter with the hash 0 does not respond.
ShadowComparison compare_seven_with(const std::vector<std::uint32_t>& hashes) {
  std::vector<raft::NodeId> voters(hashes.size());
  std::iota(voters.begin(), voters.end(), raft::NodeId{1});
  return compare_with_voters(7, voters, [&hashes](raft::NodeId id) {
    return hashes[id - 1] != 0 ? std::optional(hashes[id - 1]) : std::nullopt;
  });
}

TEST_CASE("shadow: a match needs one voter, and a difference needs a quorum") {
  using Found = ShadowComparison::Verdict;
  CHECK(compare_seven_with({7, 7, 7}).hashes.size() == 1);
  CHECK(compare_seven_with({0, 7, 0}).verdict == Found::kMatch);
  CHECK(compare_seven_with({8, 7, 7}).verdict == Found::kMatch);
  CHECK(compare_seven_with({8}).verdict == Found::kDifference);
  CHECK(compare_seven_with({8, 7, 8}).verdict == Found::kDifference);
  CHECK(compare_seven_with({8, 8, 8}).hashes.size() == 2);
  CHECK(compare_seven_with({8, 0, 0}).verdict == Found::kUndecided);
  CHECK(compare_seven_with({8, 7, 0}).verdict == Found::kUndecided);
  CHECK(compare_seven_with({8, 8, 9, 9}).verdict == Found::kUndecided);
  CHECK(compare_seven_with({}).verdict == Found::kUndecided);
}

TEST_CASE("shadow: its record is rejected after any truncation or change of a byte") {
  const ShadowRecord record{UINT64_MAX, 2, 30, 40, 50, 1'700'000'000'000, 60};
  const std::string text = encode_shadow_record(record);
  CHECK((decode_shadow_record(text) == record));
  int accepted = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (decode_shadow_record(text.substr(0, at))) ++accepted;
    for (int mask = 1; mask < 256; ++mask) {
      std::string changed = text;
      changed[at] = static_cast<char>(changed[at] ^ mask);
      if (decode_shadow_record(changed)) ++accepted;
    }
  }
  CHECK(accepted == 0);
}

}  // namespace
}  // namespace etcdpp::server
