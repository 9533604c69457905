#include <etcdpp/recovery/restore.h>

#include <algorithm>

#include <etcdpp/backend/database_file.h>
#include <etcdpp/config/restored_cluster_id.h>
#include <etcdpp/mvcc/compaction.h>
#include <etcdpp/raft/conf_change_codec.h>
#include <etcdpp/recovery/errc.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/snapshot_file.h>
#include <etcdpp/wal/wal.h>
#include <support/fault_env.h>
#include <support/recorded_sample.h>

#include "recovery_testing.h"

namespace etcdpp::recovery {

namespace {

constexpr const char* kThree = "m1=http://h1:2380,m2=http://h2:2380,m3=http://h3:2380";

const base::ManualClock& still_clock() {
  static const base::ManualClock clock;
  return clock;
}

RestoreOptions options_in(base::Env& env, const std::string& data_dir, Format format = Format::kEtcd) {
  return {.env = env, .clock = still_clock(), .snapshot = "/saved/snap.db", .member = {}, .resolve = {}, .data_dir = data_dir, .wal_dir = "", .format = format, .threads = false};
}

/// The rows that a restored database must have: those of the snapshot with the new members.
Rows expected(Rows rows, const NewMember& member) {
  std::erase_if(rows, [](const auto& row) { return row.first.first == Bucket::kMembers || row.first.first == Bucket::kMembersRemoved; });
  for (const wal::MemberRecord& m : member.members) rows[{Bucket::kMembers, base::hex(m.id)}] = wal::member_json(m);
  rows[{Bucket::kMeta, "consistent_index"}] = big_endian(member.members.size());
  rows[{Bucket::kMeta, "term"}] = big_endian(1);
  return rows;
}

void check_log(base::Env& env, const std::string& wal_dir, const NewMember& member, raft::Term term = 1) {
  const auto metadata = wal::read_metadata(env, wal_dir);
  REQUIRE(metadata.has_value());
  CHECK(metadata->node_id == member.id);
  CHECK(metadata->cluster_id == member.cluster_id);
  const std::uint64_t count = member.members.size();
  const auto start = wal::find_start(env, wal_dir, count);
  REQUIRE(start.has_value());
  CHECK(start->marker.index == count);
  CHECK(start->marker.term == 1);
  const auto read = wal::read_all(env, wal_dir, {});
  REQUIRE(read.has_value());
  CHECK(read->hard_state == raft::HardState{.term = term, .vote = member.members.front().id, .commit = count});
  REQUIRE(read->entries.size() == count);
  for (std::size_t i = 0; i < count; ++i) {
    const auto change = raft::decode_conf_change(read->entries[i].data.view());
    REQUIRE(change.has_value());
    CHECK(read->entries[i].term == 1);
    CHECK(change->node_id == member.members[i].id);
    CHECK(change->context == wal::member_json(member.members[i]));
  }
}

/// Checks that a directory in etcd's format is complete.
void check_directory(base::Env& env, const std::string& data_dir, const std::string& wal_dir, const Rows& rows, const NewMember& member) {
  CHECK(read_etcd_database(env, data_dir + "/member/snap/db") == expected(rows, member));
  check_log(env, wal_dir, member);
  const auto snapshot = wal::load_newest_snapshot(env, data_dir + "/member/snap");
  REQUIRE(snapshot.has_value());
  CHECK(snapshot->metadata.index == member.members.size());
  CHECK(snapshot->metadata.conf_state.voters.size() == member.members.size());
}

}  // namespace

TEST_CASE("restore: etcd gets the rows of the snapshot, and the members of the flags") {
  test::FaultEnv env;
  REQUIRE(env.make_directories("/saved"));
  const Rows rows = example_rows(500);
  write_snapshot(env, "/saved/snap.db", rows);
  for (const char* name : {"m1", "m2", "m3"}) {
    RestoreOptions options = options_in(env, std::string("/data/") + name);
    options.member = {.name = name, .initial_cluster = kThree, .initial_cluster_token = "t", .initial_advertise_peer_urls = "http://h" + std::string(name + 1) + ":2380"};
    const auto restored = restore(options);
    REQUIRE_MESSAGE(restored.has_value(), restored.error().message());
    CHECK(restored->revision == 502);
    CHECK(restored->storage_version == "3.7.0");
    CHECK(restored->member.members.size() == 3);
    check_directory(env, options.data_dir, options.data_dir + "/member/wal", rows, restored->member);
    CHECK(*env.list(options.data_dir) == std::vector<std::string>{"member"});
  }
  CHECK(*env.list("/data") == std::vector<std::string>{"m1", "m2", "m3"});
}

TEST_CASE("restore: a raised term changes only the hard state and the cluster ID") {
  test::FaultEnv env;
  REQUIRE(env.make_directories("/saved"));
  write_snapshot(env, "/saved/snap.db", example_rows(5));
  const auto cluster_of = [&env](const std::string& directory, raft::Term term, std::uint64_t bump) {
    RestoreOptions options = options_in(env, directory);
    options.term = term;
    options.bump_revision = bump;
    const auto restored = restore(options);
    REQUIRE(restored.has_value());
    check_log(env, directory + "/member/wal", restored->member, term);
    return restored->member.cluster_id;
  };
  const std::uint64_t raised = cluster_of("/data/raised", 50, 0);
  CHECK(config::is_restored_cluster_id(raised, cluster_of("/data/plain", 1, 0)));
  CHECK(cluster_of("/data/again", 50, 0) == raised);
  CHECK(cluster_of("/data/other-term", 51, 0) != raised);
  CHECK(cluster_of("/data/other-state", 50, 1) != raised);
  // Every release must compute this ID.
  CHECK(config::restored_cluster_id(0xcdf818194e3a8c32, 7, 2'000'000) == 0x7b36418a4e3a8c32U);
}

TEST_CASE("restore: etcdppd gets the same rows") {
  const test::Folder folder;
  const Rows rows = example_rows(20'000);
  write_snapshot(base::posix_env(), folder / "snap.db", rows);
  for (const bool threads : {false, true}) {
    RestoreOptions options = options_in(base::posix_env(), folder / (threads ? "with" : "without"), Format::kEtcdpp);
    options.snapshot = folder / "snap.db";
    options.threads = threads;
    const auto restored = restore(options);
    REQUIRE_MESSAGE(restored.has_value(), restored.error().message());
    const auto database = backend::DatabaseFile::open(base::posix_env(), backend::database_path(options.data_dir));
    REQUIRE(database.has_value());
    const auto identity = (*database)->identity();
    REQUIRE(identity.has_value());
    CHECK(identity->member_id == restored->member.id);
    CHECK(identity->cluster_id == restored->member.cluster_id);
    Rows found;
    for (const Bucket bucket : backend::kBuckets) {
      REQUIRE((*database)->scan_bucket(bucket, [&](const backend::DatabaseFile::FileRow& row) -> base::Result<> {
        CHECK(row.intact);
        found.emplace(std::pair(bucket, std::string(row.key)), row.value);
        return {};
      }));
    }
    CHECK(found == expected(rows, restored->member));
    check_log(base::posix_env(), wal::wal_directory(options.data_dir), restored->member);
  }
}

TEST_CASE("restore: the revision is raised, and what is below is marked as compacted") {
  test::FaultEnv env;
  REQUIRE(env.make_directories("/saved"));
  Rows rows = example_rows(10);
  write_snapshot(env, "/saved/snap.db", rows);
  RestoreOptions options = options_in(env, "/data");
  options.bump_revision = 1000;
  const auto restored = restore(options);
  REQUIRE(restored.has_value());
  CHECK(restored->revision == 1012);
  const std::string bumped(mvcc::RowKeyBytes({1012, 0}, false).view());
  rows[{Bucket::kKey, bumped}] = "";
  rows[{Bucket::kMeta, "scheduledCompactRev"}] = bumped;
  CHECK(read_etcd_database(env, "/data/member/snap/db") == expected(rows, restored->member));

  options.data_dir = "/too-far";
  options.bump_revision = static_cast<std::uint64_t>(mvcc::kLastRevision) - 11;
  CHECK(restore(options).error().code == Errc::kRevisionTooLarge);
  CHECK_FALSE(env.exists("/too-far"));
  --options.bump_revision;
  CHECK(restore(options).has_value());
}

TEST_CASE("restore: snapshots of older versions are accepted, and those of newer ones are not") {
  for (const char* version : {"", "3.6.0", "3.7.0", "3.8.0", "4.0.0"}) {
    test::FaultEnv env;
    Rows rows = example_rows(10);
    rows[{Bucket::kMeta, "storageVersion"}] = version;
    if (!*version) rows.erase({Bucket::kMeta, "storageVersion"});
    write_snapshot(env, "/saved/snap.db", rows);
    const auto restored = restore(options_in(env, "/data"));
    CHECK(restored.has_value() == (std::string(version) < "3.8"));
    if (restored) check_directory(env, "/data", "/data/member/wal", rows, restored->member);
    else CHECK(restored.error().code == Errc::kNewerVersion);
  }
}

TEST_CASE("restore: nothing is overwritten") {
  test::FaultEnv env;
  REQUIRE(env.make_directories("/saved"));
  write_snapshot(env, "/saved/snap.db", example_rows(10));
  env.plant("/used/member/snap/db", "precious");
  env.plant("/log/0.wal", "precious");
  env.plant("/new.restoring/mine", "precious");
  env.plant("/file", "precious");
  CHECK(restore(options_in(env, "/used")).error().code == Errc::kExists);
  CHECK(restore(options_in(env, "/file")).error().code == Errc::kExists);
  CHECK(restore(options_in(env, "/new")).error().code == Errc::kExists);
  RestoreOptions options = options_in(env, "/data");
  options.wal_dir = "/log";
  CHECK(restore(options).error().code == Errc::kExists);
  for (const char* path : {"/used/member/snap/db", "/log/0.wal", "/new.restoring/mine", "/file"}) CHECK(env.contents(path) == "precious");
  CHECK_FALSE(env.exists("/data/member"));

  // An empty directory is filled, because it may be a mount point.
  REQUIRE(env.make_directories("/empty"));
  CHECK(restore(options_in(env, "/empty")).has_value());
  CHECK(*env.list("/empty") == std::vector<std::string>{"member"});
}

TEST_CASE("restore: a wrong snapshot leaves nothing behind, and can be accepted") {
  test::FaultEnv env;
  REQUIRE(env.make_directories("/saved"));
  const Rows rows = example_rows(300);
  write_snapshot(env, "/made/snap.db", rows);
  const std::string good = env.contents("/made/snap.db");
  const auto outcome = [&](const std::string& bytes, bool skip) {
    env.plant("/saved/snap.db", bytes);
    RestoreOptions options = options_in(env, "/data");
    options.skip_hash_check = skip;
    const auto restored = restore(options);
    if (!restored) CHECK_FALSE(env.exists("/data"));
    CHECK_FALSE(env.exists("/data.restoring"));
    REQUIRE(env.remove_tree("/data"));
    return restored ? std::error_code() : restored.error().code;
  };
  // The first letter of a value.
  std::string changed = good;
  changed[changed.find("vvvvvvvvvvvvvvvvvvvv")] = 'w';
  CHECK(outcome(good, false) == std::error_code());
  CHECK(outcome(changed, false) == Errc::kWrongHash);
  CHECK(outcome(changed, true) == std::error_code());
  CHECK(outcome(good.substr(0, good.size() - 32), false) == Errc::kNoHash);
  CHECK(outcome(good.substr(0, good.size() - 32), true) == std::error_code());
  CHECK(outcome(good.substr(0, good.size() - 4096), true) == Errc::kNotASnapshot);
  CHECK(outcome("", true) == Errc::kNotASnapshot);
  changed.replace(2 * 4096, 4096, 4096, '\0');
  CHECK(outcome(changed, false) == Errc::kWrongHash);
  CHECK_FALSE(outcome(changed, true) == std::error_code());
}

TEST_CASE("restore: flags that name no member are refused before anything is written") {
  test::FaultEnv env;
  REQUIRE(env.make_directories("/saved"));
  write_snapshot(env, "/saved/snap.db", example_rows(10));
  for (const NewMemberFlags& flags : {NewMemberFlags{.name = "other"}, NewMemberFlags{.initial_cluster = "default"}, NewMemberFlags{.initial_advertise_peer_urls = "http://h:1"},
                                      NewMemberFlags{.initial_advertise_peer_urls = "h:1"}, NewMemberFlags{.initial_cluster = "default=http://a:1,b=http://a:1"}}) {
    RestoreOptions options = options_in(env, "/data");
    options.member = flags;
    CHECK(restore(options).error().code == Errc::kBadMember);
  }
  CHECK(env.list("/")->size() == 1);

  RestoreOptions options = options_in(env, "/data");
  options.member = {.initial_cluster = "default=http://node1:2380", .initial_advertise_peer_urls = "http://10.0.0.1:2380"};
  CHECK(restore(options).error().code == Errc::kBadMember);
  options.resolve = [](const std::string&) { return std::optional<std::string>("10.0.0.1:2380"); };
  CHECK(restore(options).has_value());
}

// The machine loses its power, or the disk fails, at each call that changes the disk. Whatever is left then, no member
// starts from a part of the data, and the next restore with the same flags succeeds.
TEST_CASE("restore: a crash at any moment leaves a complete directory or none") {
  const Rows rows = example_rows(60);
  std::string bytes;
  {
    test::FaultEnv env;
    write_snapshot(env, "/made/snap.db", rows);
    bytes = env.contents("/made/snap.db");
  }
  for (const char* wal_dir : {"", "/disk2/wal", "/data/m1/wal"}) {
    for (const bool empty_directory : {false, true}) {
      std::uint64_t interrupted = 0, complete = 0, leftovers = 0;
      for (std::uint64_t n = 0;; ++n) {
        CAPTURE(wal_dir);
        CAPTURE(n);
        test::FaultEnv env(n + 1);
        env.plant("/saved/snap.db", bytes);
        if (empty_directory) {
          env.plant("/data/m1/x", "");
          REQUIRE(env.remove("/data/m1/x"));
          REQUIRE(env.sync_directory("/data/m1"));
        }
        RestoreOptions options = options_in(env, "/data/m1");
        options.wal_dir = wal_dir;
        const std::string log = options.wal_dir.empty() ? "/data/m1/member/wal" : options.wal_dir;
        // From the n-th call on, everything fails, so the process cannot clean up either.
        std::uint64_t calls = 0;
        env.on_call = [&](test::FaultEnv::Call call, const std::string&) -> std::optional<std::errc> {
          if (call == test::FaultEnv::Call::kRead) return std::nullopt;
          return calls++ >= n ? std::optional(std::errc::io_error) : std::nullopt;
        };
        const auto restored = restore(options);
        env.on_call = {};
        env.crash(n % 3 == 0 ? test::FaultEnv::Loss::kAll : n % 3 == 1 ? test::FaultEnv::Loss::kNone : test::FaultEnv::Loss::kRandom);
        const auto member = new_member(options.member);
        REQUIRE(member.has_value());
        const bool has_data = env.exists("/data/m1/member/snap/db"), has_log = wal::exists(env, log);
        if (restored) CHECK((has_data && has_log));
        if (has_data && has_log) {
          ++complete;
          check_directory(env, "/data/m1", log, rows, *member);
          if (restored) break;
          CHECK(restore(options).error().code == Errc::kExists);
          continue;
        }
        // etcd refuses a log without its database.
        CHECK_FALSE(has_data);
        ++interrupted;
        const auto again = restore(options);
        REQUIRE_MESSAGE(again.has_value(), again.error().message());
        leftovers += !again->removed_leftovers.empty();
        check_directory(env, "/data/m1", log, rows, *member);
        CHECK(env.list("/data/m1")->size() == (log == "/data/m1/wal" ? 2 : 1));
        CHECK(env.list("/data")->size() == 1);
      }
      CHECK(interrupted > 20);
      CHECK(complete > 0);
      CHECK(leftovers > 10);
    }
  }
}

}  // namespace etcdpp::recovery
