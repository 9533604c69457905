#include <etcdpp/recovery/storage_version.h>

#include <etcdpp/recovery/errc.h>
#include <etcdpp/recovery/restore.h>
#include <etcdpp/wal/wal.h>
#include <support/fault_env.h>

#include "recovery_testing.h"

namespace etcdpp::recovery {

namespace {

constexpr const char* kDirectory = "/m1.etcd";
constexpr const char* kDatabase = "/m1.etcd/member/snap/db";

/// Makes a data directory of etcd 3.7.
Rows make_etcd_directory(base::Env& env) {
  const base::ManualClock clock;
  write_snapshot(env, "/saved/snap.db", example_rows(100));
  REQUIRE(restore({.env = env, .clock = clock, .snapshot = "/saved/snap.db", .member = {}, .resolve = {}, .data_dir = kDirectory, .wal_dir = "", .format = Format::kEtcd, .threads = false}));
  return read_etcd_database(env, kDatabase);
}

base::Result<MigratedStorage> migrated(base::Env& env, StorageVersion target, bool force = false) {
  base::ProgressBar bar;
  return migrate_storage(env, kDirectory, target, force, bar);
}

}  // namespace

TEST_CASE("storage version: it changes one row, which does not exist before 3.6") {
  test::FaultEnv env;
  Rows rows = make_etcd_directory(env);
  std::string& version = rows[{Bucket::kMeta, "storageVersion"}];
  CHECK(version == "3.7.0");
  REQUIRE(migrated(env, {3, 6}));
  version = "3.6.0";
  CHECK(read_etcd_database(env, kDatabase) == rows);
  REQUIRE(migrated(env, {3, 5}));
  rows.erase({Bucket::kMeta, "storageVersion"});
  CHECK(read_etcd_database(env, kDatabase) == rows);
  const auto raised = migrated(env, {3, 7});
  REQUIRE(raised);
  CHECK(raised->before == StorageVersion{3, 5});
  rows[{Bucket::kMeta, "storageVersion"}] = "3.7.0";
  CHECK(read_etcd_database(env, kDatabase) == rows);
}

TEST_CASE("storage version: an unknown version needs force, and can be left again only by force") {
  test::FaultEnv env;
  make_etcd_directory(env);
  const auto refused = migrated(env, {3, 9});
  REQUIRE(!refused);
  CHECK(refused.error().context == "cannot create migration plan: version \"3.8.0\" is not supported");
  const auto forced = migrated(env, {3, 9}, true);
  REQUIRE(forced);
  CHECK(forced->forced == refused.error().context);
  const auto back = migrated(env, {3, 7});
  REQUIRE(!back);
  CHECK(back.error().context == "cannot create migration plan: version \"3.9.0\" is not supported");
  CHECK(migrated(env, {4, 0}).error().context == "cannot create migration plan: changing major storage version is not supported");
  CHECK(migrated(env, {3, 7}, true));
}

TEST_CASE("storage version: a log with entries of 3.6 keeps 3.5 away") {
  test::FaultEnv env;
  make_etcd_directory(env);
  const auto wal_dir = std::string(kDirectory) + "/member/wal";
  // DowngradeVersionTestRequest, field 9900, which etcd 3.6 has added. Its own field names version 3.6.
  const std::string request("\xe2\xea\x04\x05\x0a\x03" "3.6", 9);
  const auto append = [&](std::uint64_t index, const std::string& data) {
    const auto start = wal::find_start(env, wal_dir, index - 1);
    REQUIRE(start.has_value());
    auto opened = wal::Wal::open(env, wal_dir, start->marker, {}, {});
    REQUIRE(opened.has_value());
    const raft::Entry entry{.type = raft::EntryType::kNormal, .term = 1, .index = index, .data = base::SharedBytes(data)};
    REQUIRE(opened->wal->save({.term = 1, .vote = 0, .commit = index}, std::span(&entry, 1)));
    REQUIRE(opened->wal->close());
  };
  append(2, request);
  const auto refused = migrated(env, {3, 5});
  REQUIRE(!refused);
  CHECK(refused.error().context ==
        "cannot downgrade storage, WAL contains newer entries, as the target version (3.5.0) is lower than the version (3.6.0) detected from WAL logs");
  CHECK(migrated(env, {3, 6}));
}

TEST_CASE("storage version: a running member keeps its version") {
  test::FaultEnv disk;
  base::Env& env = disk;
  make_etcd_directory(env);
  const std::string wal_dir = std::string(kDirectory) + "/member/wal";
  const auto names = env.list(wal_dir);
  REQUIRE(names.has_value());
  const auto segment = env.open(wal_dir + "/" + names->back(), base::OpenMode::kReadWrite);
  REQUIRE(segment.has_value());
  REQUIRE((*segment)->lock(false));
  CHECK(migrated(env, {3, 6}).error().code == Errc::kRunning);
}

}  // namespace etcdpp::recovery
