#include <doctest/doctest.h>

#include <etcdpp/wal/wal.h>
#include <support/fault_env.h>

namespace etcdpp::wal {

TEST_CASE("wal: an older database does not get entries that a snapshot has replaced") {
  test::FaultEnv env;
  const auto log = Wal::create(env, "/wal", {1, 2}).value();
  const auto save = [&](raft::Term term, raft::Index index, raft::Index commit) {
    const raft::Entry entry{raft::EntryType::kNormal, term, index, {}};
    REQUIRE(log->save({term, 0, commit}, {&entry, 1}));
  };
  for (raft::Index index = 1; index <= 3; ++index) save(2, index, 1);
  REQUIRE(log->append_snapshot({3, 3, raft::ConfState{}}));
  save(3, 4, 4);
  REQUIRE(log->save_snapshot({4, 3, raft::ConfState{}}));

  const auto too_old = find_start(env, "/wal", 1);
  REQUIRE_FALSE(too_old.has_value());
  CHECK(too_old.error().code == Errc::kSliceOutOfRange);
  CHECK(find_start(env, "/wal", 3).value().marker.index == 3);
}

}  // namespace etcdpp::wal
