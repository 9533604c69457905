#include "key_focus.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include <etcdserverpb/raft_internal.pb.h>
#include <raftpb/raft.pb.h>

#include "log/entries/request_parts.h"

namespace etcdpp::inspect::log {
namespace {

TEST_CASE("focus: it has exactly the keys of the deleted ranges") {
  std::mt19937 random(1);
  const auto a_key = [&random] { return std::string(1 + random() % 2, static_cast<char>('a' + random() % 12)); };
  for (int round = 0; round < 200; ++round) {
    KeyFocus focus(KeySelector{"wanted"});
    std::vector<std::pair<std::string, std::string>> ranges;
    for (int i = 0; i < 5; ++i) {
      const auto dice = random() % 12;
      ranges.emplace_back(a_key(), dice == 0 ? std::string(1, '\0') : dice < 4 ? "" : a_key());
      etcdserverpb::InternalRaftRequest request;
      request.mutable_delete_range()->set_key(ranges.back().first);
      request.mutable_delete_range()->set_range_end(ranges.back().second);
      raftpb::Entry entry;
      entry.set_data(request.SerializeAsString());
      const std::string bytes = entry.SerializeAsString();
      focus.note(view_entry(bytes).value_or(EntryView()));
    }
    CHECK(focus.has("wanted"));
    for (int i = 0; i < 40; ++i) {
      const std::string key = a_key();
      const auto includes = [&key](const auto& range) { return Range{range.first, range.second}.includes(key); };
      REQUIRE(focus.has(key) == std::ranges::any_of(ranges, includes));
    }
  }
}

}  // namespace
}  // namespace etcdpp::inspect::log
