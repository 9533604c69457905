// How a start carries the decisions out is tested in bootstrap_test.cc and received_snapshot_test.cc.
#include <etcdpp/datadir/snapshot_recovery.h>

#include <doctest/doctest.h>

namespace etcdpp::server {

TEST_CASE("snapshot recovery: what a start does with received databases, for every moment of a kill") {
  const SnapshotRecovery nothing;
  const auto install = [](std::uint64_t index) { return SnapshotRecovery{.install = index}; };
  const SnapshotRecovery unexplained{.unexplained = true};
  // The member has applied 100 entries, and its newest marker is 90. The snapshot of index 500 arrives.
  CHECK(decide_recovery(90, 100, {}) == nothing);        // before its database is complete
  CHECK(decide_recovery(90, 100, {500}) == nothing);     // before the log has its marker
  CHECK(decide_recovery(500, 100, {500}) == install(500));
  CHECK(decide_recovery(500, 500, {}) == nothing);       // after the database has its name
  CHECK(decide_recovery(500, 620, {}) == nothing);

  // Others were never accepted, whether they are older or newer.
  CHECK(decide_recovery(500, 100, {400, 500, 700}) == install(500));
  CHECK(decide_recovery(500, 620, {400, 500, 700}) == nothing);
  // A new member has nothing else.
  CHECK(decide_recovery(500, 0, {500}) == install(500));
  CHECK(decide_recovery(0, 0, {500}) == nothing);
  // Without the right database, another one does not help: the log does not continue from it.
  CHECK(decide_recovery(500, 100, {}) == unexplained);
  CHECK(decide_recovery(500, 100, {400, 700}) == unexplained);
}

}  // namespace etcdpp::server
