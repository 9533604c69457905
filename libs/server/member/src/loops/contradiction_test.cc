#include <etcdpp/member/loops/contradiction.h>

#include <doctest/doctest.h>

namespace etcdpp::server {

TEST_CASE("contradiction: only what raft rules out counts as one") {
  const auto entry = [](raft::Index index, raft::Term term, std::string_view data) {
    return raft::Entry{.term = term, .index = index, .data = base::SharedBytes(data)};
  };
  raft::MemoryStorage log;
  REQUIRE(log.append(std::vector{entry(1, 1, "a"), entry(2, 2, "b"), entry(3, 2, "c"), entry(4, 2, "d")}));
  const auto found = [&log](raft::Index index, raft::Term term, std::vector<raft::Entry> entries) {
    raft::Message append;
    append.index = index;
    append.log_term = term;
    append.entries = std::move(entries);
    return find_contradiction(append, log, 3).value_or(0);
  };
  CHECK(found(1, 1, {entry(2, 2, "b"), entry(3, 2, "c")}) == 0);
  CHECK(found(3, 2, {entry(4, 3, "replaces an entry that is not committed")}) == 0);
  CHECK(found(4, 3, {entry(5, 3, "")}) == 0);
  CHECK(found(9, 3, {}) == 0);
  CHECK(found(0, 0, {entry(1, 1, "as another program writes it")}) == 0);

  CHECK(found(3, 3, {}) == 3);
  CHECK(found(1, 1, {entry(2, 2, "b"), entry(3, 3, "")}) == 3);
  CHECK(found(3, 2, {entry(4, 2, "another write of the same term")}) == 4);

  REQUIRE(log.compact(3));
  CHECK(found(1, 1, {entry(2, 2, "b"), entry(3, 2, "c"), entry(4, 2, "d")}) == 0);
  CHECK(found(1, 1, {entry(2, 3, ""), entry(3, 3, "")}) == 3);
}

}  // namespace etcdpp::server
