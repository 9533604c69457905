#include <etcdpp/member/snapshot/received_snapshot.h>

#include <algorithm>
#include <map>

#include <etcdpp/backend/errc.h>
#include <etcdpp/backend/received_database.h>
#include <etcdpp/base/random.h>
#include <etcdpp/datadir/snapshot_recovery.h>
#include <etcdpp/exchange/row_stream.h>
#include <etcdpp/member/snapshot/outgoing_snapshot.h>
#include <etcdpp/mvcc/key_value.h>
#include <etcdpp/mvcc/revision.h>
#include <etcdpp/state/apply/apply_testing.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/wal/wal.h>

using namespace etcdpp;
using server::ReceivedSnapshot;
using proto::DatabaseForm;

namespace {

namespace fs = std::filesystem;

/// An Env that says how much space is left.
class SpaceEnv final : public base::Env {
 public:
  std::uint64_t free = std::uint64_t{1} << 40;

  base::Result<std::unique_ptr<base::File>> open(const std::string& path, base::OpenMode mode, unsigned permissions) override { return disk_.open(path, mode, permissions); }
  bool exists(const std::string& path) override { return disk_.exists(path); }
  base::Result<std::vector<std::string>> list(const std::string& directory) override { return disk_.list(directory); }
  base::Result<> make_directories(const std::string& path, unsigned permissions) override { return disk_.make_directories(path, permissions); }
  base::Result<> remove(const std::string& path) override { return disk_.remove(path); }
  base::Result<> remove_tree(const std::string& path) override { return disk_.remove_tree(path); }
  base::Result<> rename(const std::string& from, const std::string& to) override { return disk_.rename(from, to); }
  base::Result<> sync_directory(const std::string& path) override { return disk_.sync_directory(path); }
  base::Result<std::uint64_t> free_space(const std::string&) override { return free; }

 private:
  base::Env& disk_ = base::posix_env();
};

/// The state of a member with something in each bucket.
struct Sender : server::ApplyFixture {
  Sender() {
    server::ApplyState applied_to = state();
    server::Applier applier(applied_to);
    const auto apply = [&](const std::string& text) {
      etcdserverpb::InternalRaftRequest request;
      REQUIRE(google::protobuf::TextFormat::ParseFromString(text, &request));
      REQUIRE(applier.apply(request, ++index, false).response);
      backend->buffer().set_applied(index, 3);
    };
    applied_state->membership.add({.id = 0xab, .peer_urls = {"http://peer:1"}, .is_learner = false, .name = "m1", .client_urls = {}}, applied_state->membership_rows);
    applied_state->membership.add({.id = 0xcd, .peer_urls = {"http://peer:2"}, .is_learner = false, .name = "m2", .client_urls = {}}, applied_state->membership_rows);
    applied_state->membership.remove(0xcd, applied_state->membership_rows);
    apply("cluster_version_set { ver: '3.7.0' }");
    apply("lease_grant { ID: 7 TTL: 1000 }");
    apply("alarm { action: ACTIVATE memberID: 171 alarm: NOSPACE }");
    apply("alarm { action: DEACTIVATE memberID: 171 alarm: NOSPACE }");
    apply("alarm { action: ACTIVATE memberID: 9 alarm: NOSPACE }");
    for (int i = 0; i < 300; ++i) store_put("key" + std::to_string(i % 100), i);
    backend->buffer().put(backend::Bucket::kAuthUsers, "somebody", "user");
    backend->buffer().put(backend::Bucket::kAuthRoles, "role", "role");
    backend->buffer().put(backend::Bucket::kMeta, backend::meta_key::kStorageVersion, "3.7.0");
    commit();
  }
  void store_put(const std::string& key, int i) {
    mvcc::WriteTxn txn(*store);
    txn.put(key, std::string(i == 250 ? 100'000 : 50, 'v'), i % 9 == 0 ? 7 : 0);
    txn.end();
    backend->buffer().set_applied(++index, 3);
  }
  raft::SnapshotMetadata metadata() const { return {.conf_state = {.voters = {0xab}}, .index = index, .term = 3}; }
  std::string body(DatabaseForm form) const {
    const auto no_pace = [](std::size_t) -> base::Result<> { return {}; };
    auto source = exchange::Export::begin(backend->database());
    REQUIRE(source);
    const server::OutgoingSnapshot snapshot{.snapshot = {}, .source = *std::move(source)};
    REQUIRE(snapshot.prepare(form, no_pace));
    std::string bytes;
    REQUIRE(snapshot.write(form, [&](base::BytesView more) -> base::Result<> {
      bytes += more;
      return {};
    }, no_pace));
    return bytes;
  }
};

/// Runs its test case once for each form of the body.
DatabaseForm each_form() {
  DatabaseForm form{};
  SUBCASE("a bbolt file") { form = DatabaseForm::kBolt; }
  SUBCASE("rows") { form = DatabaseForm::kRows; }
  return form;
}

/// The beginning of a large body.
std::string large_beginning(DatabaseForm form, std::size_t size) {
  if (form == DatabaseForm::kBolt) return std::string(size, 'x');
  std::string bytes;
  exchange::RowStreamEncoder encoder([&](base::BytesView more) -> base::Result<> {
    bytes += more;
    return {};
  });
  for (std::int64_t revision = 2; bytes.size() < size; ++revision) {
    std::string row;
    mvcc::append_encoded({.key = "k", .create_revision = 2, .mod_revision = revision, .version = revision - 1, .value = std::string(100'000, 'v')}, row);
    REQUIRE(encoder.add(backend::Bucket::kKey, mvcc::RowKeyBytes({revision, 0}, false).view(), row));
  }
  return bytes;
}

/// All rows of all buckets.
std::map<std::string, std::string> all_rows(const backend::Backend& backend) {
  std::map<std::string, std::string> rows;
  for (const backend::Bucket bucket : backend::kBuckets)
    REQUIRE(backend.scan_bucket(bucket, [&](base::BytesView key, base::BytesView value) -> base::Result<> {
      rows[std::string(backend::bucket_name(bucket)) + "/" + std::string(key)] = value;
      return {};
    }));
  return rows;
}

/// A member that is behind.
struct Receiver : server::ApplyFixture {
  SpaceEnv env;

  Receiver() {
    fs::create_directories(config.snap_dir());
    mvcc::WriteTxn txn(*store);
    txn.put("old", "value", 0);
    txn.end();
    backend->buffer().set_applied(++index, 1);
    store->publish(index);
    commit();
  }
  server::AppliedStateOptions options() { return {.config = config, .env = env, .clock = clock, .logger = base::null_logger(), .views = *views, .lessor = lessor}; }
  auto begin(const raft::SnapshotMetadata& metadata, DatabaseForm form) { return ReceivedSnapshot::begin(options(), *backend, 0, metadata, form); }
  /// Receives the whole body, and returns the error.
  base::Error receive(const raft::SnapshotMetadata& metadata, DatabaseForm form, std::string_view body) {
    auto received = begin(metadata, form);
    if (!received) return received.error();
    if (const auto written = (*received)->write(body); !written) return written.error();
    const auto finished = (*received)->finish();
    return finished ? base::Error(std::error_code()) : finished.error();
  }
  std::vector<std::string> files() const {
    std::vector<std::string> names;
    for (const auto& entry : fs::recursive_directory_iterator(directory.path))
      if (entry.is_regular_file()) names.push_back(entry.path().filename());
    std::ranges::sort(names);
    return names;
  }
};

using Files = std::vector<std::string>;
const Files kOnlyOwn{"data.lmdb", "data.lmdb-lock", "lock"};

}  // namespace

TEST_CASE("received snapshot: it replaces the state as a whole, with every row of every bucket") {
  const DatabaseForm form = each_form();
  const Sender sender;
  Receiver member;
  const std::string body = sender.body(form);
  auto received = member.begin(sender.metadata(), form);
  REQUIRE(received);
  for (std::size_t at = 0; at < body.size(); at += 10'007) REQUIRE((*received)->write(std::string_view(body).substr(at, 10'007)));
  REQUIRE((*received)->finish());
  const std::string file = backend::received_file(sender.index);
  CHECK(member.files() == Files{"data.lmdb", "data.lmdb-lock", "lock", file});
  auto next = (*received)->open();
  REQUIRE_MESSAGE(next, next.error().message());
  CHECK(all_rows(*(*next)->backend) == all_rows(*sender.backend));
  CHECK((*next)->opened_index() == sender.index);
  CHECK((*next)->opened_term() == 3);
  CHECK((*next)->membership.conf_state() == sender.metadata().conf_state);
  CHECK((*next)->membership.removed(0xcd));
  CHECK((*next)->membership.cluster_version() == "3.7.0");
  CHECK((*next)->storage_version == "3.7.0");
  CHECK((*next)->alarms.any(server::AlarmKind::kNoSpace));
  CHECK((*next)->lessor.keys(7) == sender.applied_state->lessor.keys(7));
  CHECK((*next)->lessor.keys(7).size() > 10);

  // Clients still read the old state, until the new one is published.
  CHECK(member.views->revision() == 2);
  (*received)->keep();
  REQUIRE((*next)->backend->replace(*member.backend));
  received->reset();
  CHECK(member.files() == kOnlyOwn);
  CHECK(member.views->revision() == 2);
  (*next)->store.publish(sender.index);
  member.applied_state = *std::move(next);
  CHECK(member.views->revision() == 301);
  {
    const auto reader = mvcc::RangeReader::open(*member.views);
    REQUIRE(reader);
    CHECK(reader->get("key50", 301)->has_value());
  }

  member.open();
  CHECK(member.index == sender.index);
  CHECK(all_rows(*member.backend) == all_rows(*sender.backend));
}

TEST_CASE("received snapshot: one that does not belong here is refused, and nothing of it stays") {
  const DatabaseForm form = each_form();
  const Sender sender;
  Receiver member;
  const std::string body = sender.body(form);
  const auto metadata = sender.metadata();
  REQUIRE_FALSE(member.receive(metadata, form, body).code);
  CHECK(member.files() == kOnlyOwn);

  CHECK(ReceivedSnapshot::begin(member.options(), *member.backend, 5, metadata, form).error().code == server::Errc::kBadSnapshot);
  CHECK(member.begin({.conf_state = {}, .index = 0, .term = 3}, form).error().code == server::Errc::kBadSnapshot);
  const auto other_index = member.receive({.conf_state = {}, .index = metadata.index + 1, .term = 3}, form, body);
  CHECK(other_index.code == server::Errc::kBadSnapshot);
  CHECK(other_index.message().find("has applied index " + std::to_string(metadata.index) + " of term 3") != std::string::npos);
  CHECK(member.receive({.conf_state = {}, .index = metadata.index, .term = 4}, form, body).code == server::Errc::kBadSnapshot);
  CHECK(member.files() == kOnlyOwn);
}

TEST_CASE("received snapshot: a damaged or truncated body is refused, and nothing of it stays") {
  const DatabaseForm form = each_form();
  const Sender sender;
  Receiver member;
  const std::string body = sender.body(form);
  for (std::size_t length = 0; length < body.size(); length += length < 20'000 ? 509 : 40'007) {
    const base::Error error = member.receive(sender.metadata(), form, std::string_view(body).substr(0, length));
    CHECK_MESSAGE(error.code == server::Errc::kBadSnapshot, length, ": ", error.message());
  }
  base::Random random(1);
  int refused = 0;
  for (int i = 0; i < 200; ++i) {
    std::string damaged = body;
    const std::size_t at = random.below(damaged.size() - 600);
    for (std::size_t n = 0; n < (i % 2 ? 1u : 512u); ++n) damaged[at + n] = static_cast<char>(random.next());
    const base::Error error = member.receive(sender.metadata(), form, damaged);
    // bbolt has no checksums, so a changed value is not noticed.
    const bool noticed = form == DatabaseForm::kRows && damaged != body;
    CHECK_MESSAGE(((!error.code && !noticed) || error.code == server::Errc::kBadSnapshot || error.code == backend::Errc::kCorrupt), error.message());
    refused += error.code ? 1 : 0;
  }
  CHECK(refused > 20);
  CHECK(member.files() == kOnlyOwn);
}

TEST_CASE("received snapshot: it stops before the disk is full, and when it is cancelled") {
  const DatabaseForm form = each_form();
  const Sender sender;
  Receiver member;
  const std::string body = large_beginning(form, 40u << 20);
  const std::string_view first = std::string_view(body).substr(0, 20u << 20), second = std::string_view(body).substr(20u << 20);
  auto received = member.begin(sender.metadata(), form);
  REQUIRE(received);
  REQUIRE((*received)->write(first));
  member.env.free = ReceivedSnapshot::kReserve - 1;
  CHECK((*received)->write(second).error().code == backend::Errc::kNoSpace);
  received->reset();
  CHECK(member.begin(sender.metadata(), form).error().code == backend::Errc::kNoSpace);
  member.env.free = ReceivedSnapshot::kReserve;
  received = member.begin(sender.metadata(), form);
  REQUIRE(received);
  (*received)->cancel();
  CHECK((*received)->write(first).error().code == backend::Errc::kCancelled);
  received->reset();
  CHECK(member.files() == kOnlyOwn);
}

TEST_CASE("received snapshot: after a kill before it is accepted, a start removes what there is") {
  const DatabaseForm form = each_form();
  const Sender sender;
  Receiver member;
  // The log has no marker above the database.
  { REQUIRE(wal::Wal::create(base::posix_env(), member.config.effective_wal_dir(), {1, 2})); }
  const fs::path killed = member.directory.path + ".killed";
  const auto start_there = [&] {
    fs::remove_all(killed);
    fs::copy(member.directory.path, killed, fs::copy_options::recursive);
    config::Config config = member.config;
    config.data_dir = killed;
    const bool leftovers = member.files().size() > 4;
    REQUIRE(server::recover_snapshot(config, base::posix_env(), base::null_logger()));
    std::size_t files = 0;
    for (const auto& entry : fs::recursive_directory_iterator(killed)) files += entry.is_regular_file();
    CHECK(files == 4);  // with a segment of the log
    mvcc::Views views;
    server::SharedLessor lessor;
    const auto opened = server::AppliedState::open({.config = config, .env = base::posix_env(), .clock = member.clock, .logger = base::null_logger(), .views = views, .lessor = lessor});
    REQUIRE(opened);
    CHECK((*opened)->opened_index() == 1);
    return leftovers;
  };
  CHECK_FALSE(start_there());
  auto received = member.begin(sender.metadata(), form);
  REQUIRE(received);
  CHECK(start_there());
  REQUIRE((*received)->write(sender.body(form)));
  CHECK(start_there());
  REQUIRE((*received)->finish());
  CHECK(start_there());
  const auto next = (*received)->open();
  REQUIRE(next);
  CHECK(start_there());
  (*received)->keep();
  received->reset();
  CHECK(start_there());
  fs::remove_all(killed);
}
