#include <doctest/doctest.h>

#include <deque>
#include <filesystem>
#include <fstream>
#include <string>

#include <etcdpp/backend/database_file.h>
#include <etcdpp/backend/database_link.h>
#include <etcdpp/backend/received_database.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/random.h>
#include <etcdpp/bolt/file_writer.h>
#include <etcdpp/datadir/self_repair.h>
#include <etcdpp/exchange/export.h>
#include <etcdpp/member/member.h>
#include <etcdpp/member/snapshot/received_snapshot.h>
#include <etcdpp/raft/conf_change_codec.h>
#include <etcdpp/repair/set_aside.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/wal/layout.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

namespace {

namespace fs = std::filesystem;

/// A separate data directory for the test.
class DataDirectory {
 public:
  DataDirectory() : path_(fs::temp_directory_path() / ("etcdpp-bootstrap-" + base::hex(base::random_seed()))) {}
  DataDirectory(const DataDirectory&) = delete;
  DataDirectory& operator=(const DataDirectory&) = delete;
  ~DataDirectory() { fs::remove_all(path_); }

  std::string path() const { return path_; }
  fs::path own() const { return wal::own_directory(path()); }
  fs::path log() const { return wal::wal_directory(path()); }
  fs::path etcd_database() const { return fs::path(wal::snap_directory(path())) / "db"; }
  bool has_etcd_database() const { return backend::has_etcd_database(base::posix_env(), path()); }
  void remove_link() const { REQUIRE(fs::remove(etcd_database())); }

 private:
  fs::path path_;
};

class Inbox final : public base::Executor {
 public:
  explicit Inbox(const base::Clock& clock) : clock_(clock) {}
  void post(base::Task task) override { tasks_.push_back(std::move(task)); }
  bool is_current() const override { return true; }
  base::Instant now() const override { return clock_.now(); }
  bool step() {
    if (tasks_.empty()) return false;
    base::Task task = std::move(tasks_.front());
    tasks_.pop_front();
    task();
    return true;
  }

 private:
  const base::Clock& clock_;
  std::deque<base::Task> tasks_;
};

/// One run of a member. The test steps its loops.
class Life {
 public:
  explicit Life(const DataDirectory& directory, std::function<void(config::Config&)> set = {}, base::Env& env = base::posix_env()) : inbox_(clock_) {
    config_.data_dir = directory.path();
    config_.snapshot_count = 10;
    config_.max_wals = 1;
    config_.unsafe_no_fsync = true;  // the test has no power loss
    if (set) set(config_);
    auto opened = Member::open({.config = config_,
                                .env = env,
                                .clock = clock_,
                                .logger = base::null_logger(),
                                .seed = 1,
                                .on_failure = [](const base::Error& error) { FAIL(error.message()); },
                                .on_ready = [this] { ready_ = true; },
                                .wal_segment_size = 4096});
    if (opened) member_ = std::move(*opened);
    else refusal_ = error_.emplace(opened.error()).message();
    for (int i = 0; i < 100 && member_ && !ready_; ++i) run();
  }
  ~Life() {
    if (!member_) return;
    member_->stop();
    member_->close();
  }

  bool serves() const { return ready_; }
  const std::string& refusal() const { return refusal_; }
  /// Begins the repair for which the refusal calls.
  repair::Action begin_repair() {
    const RepairOptions options{config_, base::posix_env(), clock_, base::null_logger(), 4096};
    const RepairPlan plan = plan_repair(options, error_.value());
    if (plan.decision.action != repair::Action::kRefuse) REQUIRE(carry_out(options, plan));
    return plan.decision.action;
  }
  Member& member() { return *member_; }

  void put(int count) {
    for (int i = 0; i < count; ++i) {
      etcdserverpb::PutRequest request;
      request.set_key("key" + std::to_string(i));
      request.set_value(std::string(100, 'v'));
      bool done = false;
      member_->proposer().propose({}, RequestField::kPut, request.SerializeAsString(), [&](const base::Result<ResponseMessage>& applied) { done = applied.has_value(); }, inbox_);
      run();
      REQUIRE(done);
    }
  }

  std::int64_t revision() const { return member_->views().revision(); }

 private:
  void run() {
    clock_.advance(config_.heartbeat_interval);
    member_->tick();
    for (bool did = true; did;) {
      did = member_->step_core();
      const auto logged = member_->wal_loop().step();
      REQUIRE(logged);
      const auto committed = member_->committer().step();
      REQUIRE(committed);
      did |= *logged || *committed;
      while (inbox_.step()) did = true;
    }
  }

  base::ManualClock clock_;
  config::Config config_;
  Inbox inbox_;
  bool ready_ = false;
  std::unique_ptr<Member> member_;
  std::optional<base::Error> error_;
  std::string refusal_;
};

/// The real file system, until the process "ends" after some changes of names.
class EndingEnv final : public base::Env {
 public:
  explicit EndingEnv(int changes) : left_(changes) {}
  base::Result<std::unique_ptr<base::File>> open(const std::string& path, base::OpenMode mode, unsigned permissions) override { return real_.open(path, mode, permissions); }
  bool exists(const std::string& path) override { return real_.exists(path); }
  base::Result<std::vector<std::string>> list(const std::string& directory) override { return real_.list(directory); }
  base::Result<> make_directories(const std::string& path, unsigned permissions) override { return ends() ? end() : real_.make_directories(path, permissions); }
  base::Result<> remove(const std::string& path) override { return ends() ? end() : real_.remove(path); }
  base::Result<> remove_tree(const std::string& path) override { return ends() ? end() : real_.remove_tree(path); }
  base::Result<> rename(const std::string& from, const std::string& to) override { return ends() ? end() : real_.rename(from, to); }
  base::Result<> sync_directory(const std::string&) override { return left_ < 0 ? end() : base::Result<>(); }
  bool has_ended() const { return left_ < 0; }

 private:
  bool ends() { return --left_ < 0; }
  static base::Result<> end() { return base::Error(std::make_error_code(std::errc::interrupted)); }
  base::Env& real_ = base::posix_env();
  int left_;
};

void overwrite(const fs::path& path, std::streamoff offset, const std::string& bytes) {
  std::fstream(path, std::ios::in | std::ios::out | std::ios::binary).seekp(offset) << bytes;
}

/// Converts the member's database into a member/snap/db, as etcd would have it, and removes the original.
void give_to_etcd(const DataDirectory& directory) {
  {
    Life life(directory);
    REQUIRE(life.serves());
    const auto no_pace = [](std::size_t) -> base::Result<> { return {}; };
    const auto source = exchange::Export::begin(life.member().backend()->database());
    REQUIRE(source);
    REQUIRE((*source)->measure(no_pace));
    directory.remove_link();
    std::ofstream out(directory.etcd_database(), std::ios::binary);
    REQUIRE((*source)->write([&](base::BytesView bytes) -> base::Result<> {
      out << bytes;
      return {};
    }, no_pace));
  }
  fs::remove_all(directory.own());
}

/// The bbolt file that etcd leaves when it finds that the database of a snapshot is missing.
void write_empty_bolt(const fs::path& path) {
  auto file = bolt::FileWriter::create(base::posix_env(), path);
  REQUIRE(file);
  REQUIRE((*file)->rows().begin_bucket("meta"));
  REQUIRE((*file)->finish());
}

bool contains(const std::string& text, std::string_view part) { return text.find(part) != std::string::npos; }

}  // namespace

TEST_CASE("bootstrap: a database older than the newest snapshot gets from the log what it lacks") {
  const DataDirectory directory;
  {
    Life life(directory);
    REQUIRE(life.serves());
    life.put(5);
  }
  const fs::path older = directory.path() + ".older";
  fs::copy(directory.own(), older);
  {
    Life life(directory);
    life.put(40);
    CHECK(life.revision() == 46);
  }
  REQUIRE(wal::newest_snapshot(base::posix_env(), directory.log())->index > 20);
  fs::remove_all(directory.own());
  fs::rename(older, directory.own());
  Life life(directory);
  REQUIRE_MESSAGE(life.serves(), life.refusal());
  CHECK(life.revision() == 46);
}

TEST_CASE("bootstrap: a missing database is made from a log that begins with the first entry, and refused from a later one") {
  const DataDirectory directory;
  {
    Life life(directory);
    REQUIRE(life.serves());
    life.put(40);
  }
  directory.remove_link();
  fs::remove_all(directory.own());
  {
    Life life(directory);
    REQUIRE_MESSAGE(life.serves(), life.refusal());
    CHECK(life.revision() == 41);
    life.put(40);
    life.member().purge();
  }
  REQUIRE(!fs::exists(directory.log() / "0000000000000000-0000000000000000.wal"));
  const fs::path aside = directory.path() + ".aside";
  directory.remove_link();
  fs::rename(directory.own(), aside);
  {
    const Life life(directory);
    CHECK(contains(life.refusal(), "member/etcdpp/data.lmdb is missing"));
    CHECK(contains(life.refusal(), "the log begins after index"));
  }
  // Nothing was created that would be in the way when the database is restored.
  REQUIRE(!fs::exists(directory.own()));
  fs::rename(aside, directory.own());
  Life life(directory);
  CHECK(life.revision() == 81);
}

TEST_CASE("bootstrap: the log of a restored snapshot does not make up for a missing database") {
  const DataDirectory directory;
  fs::create_directories(wal::snap_directory(directory.path()));
  {
    auto log = wal::Wal::create(base::posix_env(), directory.log(), {7, 8});
    REQUIRE(log);
    const std::vector<raft::Entry> entries{{raft::EntryType::kConfChange, 1, 1, base::SharedBytes("member")}};
    REQUIRE((*log)->save({1, 7, 1}, entries));
    REQUIRE((*log)->save_snapshot({1, 1, raft::ConfState{.voters = {7}}}));
    const std::vector<raft::Entry> later{{raft::EntryType::kNormal, 2, 2, {}}};
    REQUIRE((*log)->save({2, 7, 2}, later));
    REQUIRE((*log)->close());
  }
  const Life life(directory);
  CHECK(contains(life.refusal(), "began when a snapshot was restored"));
}

TEST_CASE("bootstrap: a start completes the installation of a received snapshot, and names the file if it is missing") {
  const DataDirectory directory, ahead;
  std::string body;
  raft::SnapshotMetadata metadata;
  {
    Life life(ahead);
    REQUIRE(life.serves());
    life.put(60);
    while (life.member().backend()->freeze() || *life.member().committer().step()) {
    }
    const auto no_pace = [](std::size_t) -> base::Result<> { return {}; };
    const auto source = exchange::Export::begin(life.member().backend()->database());
    REQUIRE(source);
    REQUIRE((*source)->measure(no_pace));
    REQUIRE((*source)->write([&](base::BytesView bytes) -> base::Result<> {
      body += bytes;
      return {};
    }, no_pace));
    metadata.index = (*source)->consistent_index();
    metadata.term = life.member().state().term;
    metadata.conf_state = life.member().facts()->membership.conf_state();
  }
  {
    Life life(directory);
    REQUIRE(life.serves());
    life.put(5);
    Member& member = life.member();
    config::Config config;
    config.data_dir = directory.path();
    const base::ManualClock clock;
    mvcc::Views views;
    SharedLessor lessor;
    const std::uint64_t cluster = member.state().cluster_id;
    auto received = ReceivedSnapshot::begin({.config = config, .env = base::posix_env(), .clock = clock, .logger = base::null_logger(),
                                             .cluster_id = cluster, .member_id = member.state().member_id, .views = views, .lessor = lessor},
                                            *member.backend(), cluster, metadata, proto::DatabaseForm::kBolt);
    REQUIRE(received);
    REQUIRE((*received)->write(body));
    REQUIRE((*received)->finish());
    (*received)->keep();
  }
  const fs::path database = directory.own() / backend::received_file(metadata.index);
  REQUIRE(fs::exists(database));
  {
    // Raft accepts the snapshot, and the process is killed after the write to the log.
    const auto newest = wal::newest_snapshot(base::posix_env(), directory.log());
    REQUIRE(newest);
    auto log = wal::Wal::open(base::posix_env(), directory.log(), *newest);
    REQUIRE(log);
    REQUIRE(log->wal->append({metadata.term, log->read.hard_state.vote, metadata.index}, {}));
    REQUIRE(log->wal->save_snapshot({metadata.index, metadata.term, metadata.conf_state}));
  }
  const fs::path aside = directory.path() + ".aside";
  fs::rename(database, aside);
  {
    const Life life(directory);
    CHECK_MESSAGE(contains(life.refusal(), database.string() + " is missing"), life.refusal());
  }
  fs::rename(aside, database);
  Life life(directory);
  REQUIRE_MESSAGE(life.serves(), life.refusal());
  CHECK(life.revision() == 61);
  CHECK(!fs::exists(database));
  life.put(1);
  CHECK(life.revision() == 62);
}

TEST_CASE("bootstrap: a refusal of a new cluster's flags leaves no trace") {
  const DataDirectory directory;
  const Life life(directory, [](config::Config& config) { config.initial_cluster = "default=http://localhost:2380,b=http://localhost:2380"; });
  CHECK(contains(life.refusal(), "two members have the id"));
  CHECK(!fs::exists(directory.path()));
}

TEST_CASE("bootstrap: flags of a new cluster are without meaning for a member that has a log") {
  const DataDirectory directory;
  { REQUIRE(Life(directory).serves()); }
  const Life life(directory, [](config::Config& config) {
    config.initial_cluster = "x=http://localhost:1,b=http://localhost:2";
    config.initial_cluster_state = "existing";
  });
  CHECK_MESSAGE(life.serves(), life.refusal());
}

TEST_CASE("takeover: etcd's database becomes ours, also one that is older than the log's newest snapshot") {
  const DataDirectory directory;
  { Life(directory).put(5); }
  give_to_etcd(directory);
  const fs::path older = directory.path() + ".older";
  fs::copy_file(directory.etcd_database(), older);
  {
    Life life(directory);
    REQUIRE_MESSAGE(life.serves(), life.refusal());
    CHECK(life.revision() == 6);
    CHECK(!directory.has_etcd_database());
    life.put(40);
  }
  fs::remove_all(directory.own());
  fs::rename(older, directory.etcd_database());
  Life life(directory);
  REQUIRE_MESSAGE(life.serves(), life.refusal());
  CHECK(life.revision() == 46);
}

TEST_CASE("takeover: an etcd that never ran on the directory leaves no rival, one that did is refused") {
  const DataDirectory directory;
  { Life(directory).put(5); }
  directory.remove_link();
  SUBCASE("a file of no bytes") { std::ofstream(directory.etcd_database()); }
  SUBCASE("a database without rows") { write_empty_bolt(directory.etcd_database()); }
  {
    Life life(directory);
    REQUIRE_MESSAGE(life.serves(), life.refusal());
    CHECK(life.revision() == 6);
    CHECK(!directory.has_etcd_database());
  }
  const fs::path ours = directory.path() + ".ours";
  fs::copy(directory.own(), ours);
  { Life(directory).put(1); }
  give_to_etcd(directory);
  fs::rename(ours, directory.own());
  const Life life(directory);
  CHECK(contains(life.refusal(), "with another index"));
}

TEST_CASE("takeover: a database of ours that has applied nothing is not in the way of etcd's") {
  const DataDirectory directory;
  { Life(directory).put(5); }
  give_to_etcd(directory);
  const fs::path theirs = directory.path() + ".db";
  fs::rename(directory.etcd_database(), theirs);
  {
    const wal::Metadata owner = wal::read_metadata(base::posix_env(), directory.log()).value();
    const base::ManualClock clock;
    backend::Options options;
    options.data_dir = directory.path();
    options.env = &base::posix_env();
    options.clock = &clock;
    options.logger = &base::null_logger();
    options.cluster_id = owner.cluster_id;
    options.member_id = owner.node_id;
    REQUIRE(backend::Backend::open(options));
  }
  fs::rename(theirs, directory.etcd_database());
  Life life(directory);
  REQUIRE_MESSAGE(life.serves(), life.refusal());
  CHECK(life.revision() == 6);
}

TEST_CASE("repair: a start goes on with one that was interrupted at any step, and counts it once") {
  const auto sealed = [](config::Config& config) {
    config.unsafe_no_fsync = false;
    config.snapshot_count = 1000;
  };
  const DataDirectory sound;
  { Life(sound, sealed).put(20); }
  for (const repair::Action action : {repair::Action::kReplay, repair::Action::kRewriteLog}) {
    for (int changes = 0;; ++changes) {
      CAPTURE(changes);
      const DataDirectory directory;
      fs::copy(sound.path(), directory.path(), fs::copy_options::recursive);
      if (action == repair::Action::kReplay) fs::resize_file(backend::database_path(directory.path()), 100);
      else overwrite(directory.log() / wal::segment_name({0, 0}), 1000, std::string(50, 'x'));
      REQUIRE(Life(directory, sealed).begin_repair() == action);
      EndingEnv env(changes);
      static_cast<void>(Life(directory, sealed, env));
      Life life(directory, sealed);
      REQUIRE_MESSAGE(life.serves(), life.refusal());
      CHECK(life.revision() == 21);
      CHECK(repair::damaged_directories(base::posix_env(), directory.path()).size() == 1);
      if (!env.has_ended()) break;
    }
  }
}

TEST_CASE("bootstrap: a log that has lost its newest segment is refused, unless the operator accepts the loss") {
  const DataDirectory directory;
  const auto sealed = [](config::Config& config) { config.unsafe_no_fsync = false; };
  { Life(directory, sealed).put(5); }
  repair::Promises promises = repair::read_promises(base::posix_env(), directory.path()).value().value();
  CHECK(promises.term == wal::read_all(base::posix_env(), directory.log(), {}).value().hard_state.term);
  CHECK(promises.vote == promises.member_id);
  ++promises.segment;
  REQUIRE(repair::PromiseFile::open(base::posix_env(), directory.path()).value()->write(promises));
  {
    Life life(directory, sealed);
    CHECK(contains(life.refusal(), "synced data is missing from the log"));
    CHECK(life.begin_repair() == repair::Action::kRefuse);
  }
  CHECK(Life(directory, [](config::Config& config) { config.force_truncate_wal = true; }).serves());
  CHECK(Life(directory, sealed).serves());
}

TEST_CASE("member: messages to a learner with the id of a local thread do not reach the WAL") {
  const DataDirectory directory;
  Life life(directory);
  MemberRecord learner;
  learner.id = raft::kLocalAppendThread;
  learner.peer_urls = {"http://127.0.0.1:1"};
  const raft::ConfChange change{.type = raft::ConfChangeType::kAddLearnerNode, .node_id = learner.id, .context = member_json(learner)};
  REQUIRE(life.member().receive({.type = raft::MessageType::kProp, .from = 2, .entries = {{.type = raft::EntryType::kConfChange, .data = raft::encode_conf_change(change)}}}));
  life.put(1);
  REQUIRE(life.member().facts()->membership.find(learner.id) != nullptr);
  life.member().tick();
  while (life.member().step_core()) {
  }
  REQUIRE(life.member().wal_loop().step());
  CHECK(repair::read_promises(base::posix_env(), directory.path()).value().value().vote == life.member().state().member_id);
}

TEST_CASE("bootstrap: a member serves with a limit for requests that no request keeps") {
  const DataDirectory directory;
  const Life life(directory, [](config::Config& config) { config.max_request_bytes = 0; });
  CHECK(life.serves());
}

}  // namespace etcdpp::server
