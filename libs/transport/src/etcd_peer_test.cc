// A cluster of two: a real etcd, and a transport with the smallest possible follower behind it. Everything that members say to each
// other passes here: elections, entries, a forwarded proposal, and a database in each direction.

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <regex>

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <support/free_port.h>
#include <support/recorded_sample.h>

#include "test_node.h"

using namespace etcdpp;
using namespace etcdpp::test;
using raft::MessageType;

namespace {

constexpr raft::Index kBootstrapEntries = 2;  // one for each member

/// A member that stores nothing, and agrees to everything.
class Follower final : public transport::LocalMember {
 public:
  transport::Transport* transport = nullptr;  // set before it runs

  base::Result<> receive(raft::Message message) override {
    const std::lock_guard lock(mutex_);
    raft::Message answer = message_of(MessageType::kAppResp, message.to, message.from, message.term);
    leader_term_ = std::max(leader_term_, message.term);
    switch (message.type) {
      case MessageType::kPreVote: answer.type = MessageType::kPreVoteResp; break;
      case MessageType::kVote: answer.type = MessageType::kVoteResp; break;
      case MessageType::kHeartbeat:
        answer.type = MessageType::kHeartbeatResp;
        answer.context = message.context;
        break;
      case MessageType::kApp:
        if (message.index > last_) {
          answer.reject = true;
          answer.reject_hint = last_;
          answer.index = message.index;
          break;
        }
        last_ = message.index + message.entries.size();
        answer.index = last_;
        for (const raft::Entry& entry : message.entries) log_.append(entry.data.view());
        break;
      default: return {};
    }
    answers_.push_back(std::move(answer));
    return {};
  }
  void end_of_batch() override {
    const std::lock_guard lock(mutex_);
    if (!answers_.empty()) transport->send(std::exchange(answers_, {}));
  }
  bool is_removed(raft::NodeId) const override { return false; }
  void peer_unreachable(raft::NodeId) override {}
  void process_ended(raft::NodeId) override {}
  void removed_from_cluster() override {}
  void snapshot_sent(raft::NodeId, raft::Index, bool taken) override {
    const std::lock_guard lock(mutex_);
    sent_ = taken;
  }
  base::Result<std::unique_ptr<transport::IncomingSnapshot>> begin_snapshot(raft::Message message, transport::DatabaseForm) override {
    return std::make_unique<Database>(*this, std::move(message));
  }

  bool has(const std::string& text) const {
    const std::lock_guard lock(mutex_);
    return log_.find(text) != std::string::npos;
  }
  /// Forgets its log. The leader remembers what it acknowledged until the next term, which this message asks for.
  raft::Message lose_log(raft::NodeId self, raft::NodeId leader) {
    const std::lock_guard lock(mutex_);
    last_ = 0;
    raft::Message vote = message_of(MessageType::kVote, self, leader, leader_term_ + 1);
    vote.context = "CampaignTransfer";
    return vote;
  }
  std::string database() const {
    const std::lock_guard lock(mutex_);
    return database_;
  }
  raft::Message snapshot() const {
    const std::lock_guard lock(mutex_);
    return snapshot_;
  }
  std::optional<bool> sent() const {
    const std::lock_guard lock(mutex_);
    return sent_;
  }

 private:
  class Database final : public transport::IncomingSnapshot {
   public:
    Database(Follower& follower, raft::Message message) : follower_(follower), message_(std::move(message)) {}
    base::Result<> write(base::BytesView bytes) override {
      bytes_.append(bytes);
      return {};
    }
    void finish(std::move_only_function<void(base::Result<>)> done) override {
      {
        const std::lock_guard lock(follower_.mutex_);
        follower_.last_ = message_.snapshot->metadata.index;
        follower_.database_ = std::move(bytes_);
        follower_.snapshot_ = std::move(message_);
      }
      done({});
    }

   private:
    Follower& follower_;
    raft::Message message_;
    std::string bytes_;
  };

  mutable std::mutex mutex_;
  raft::Index last_ = kBootstrapEntries;
  raft::Term leader_term_ = 0;
  std::string log_;
  std::vector<raft::Message> answers_;
  std::string database_;
  raft::Message snapshot_;
  std::optional<bool> sent_;
};

/// A process that ends with its owner.
class Process {
 public:
  explicit Process(const std::vector<std::string>& command, const std::string& log) {
    std::vector<char*> arguments;
    for (const std::string& part : command) arguments.push_back(const_cast<char*>(part.c_str()));
    arguments.push_back(nullptr);
    posix_spawn_file_actions_t files;
    ::posix_spawn_file_actions_init(&files);
    ::posix_spawn_file_actions_addopen(&files, 2, log.c_str(), O_CREAT | O_WRONLY, 0600);
    REQUIRE(::posix_spawn(&pid_, arguments[0], &files, nullptr, arguments.data(), environ) == 0);
    ::posix_spawn_file_actions_destroy(&files);
  }
  ~Process() {
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }

 private:
  pid_t pid_ = -1;
};

net::OutgoingRequest json(const std::string& target, const std::string& body) {
  net::OutgoingRequest request;
  request.method = "POST";
  request.target = target;
  request.headers = {{"Content-Type", "application/json"}};
  request.body = body;
  request.timeouts.read = std::chrono::seconds(20);
  return request;
}

}  // namespace

TEST_CASE("transport: a real etcd leads it, feeds it, and takes its messages") {
  const char* const etcd = std::getenv("ETCD");
  if (etcd == nullptr || ::access(etcd, X_OK) != 0) {
    std::puts("SKIPPED: there is no etcd (environment variable ETCD), so nothing is exchanged with a real one");
    std::fflush(stdout);
    std::_Exit(77);
  }
  Folder folder;
  const std::string host = "http://127.0.0.1:";
  const std::uint16_t our_port = free_port();
  const std::string our_url = host + std::to_string(our_port), peer_url = host + std::to_string(free_port()), client_url = host + std::to_string(free_port());
  const Process process({etcd, "--name=real", "--data-dir=" + folder.path() + "/data", "--initial-cluster=real=" + peer_url + ",posed=" + our_url,
                         "--initial-advertise-peer-urls=" + peer_url, "--listen-peer-urls=" + peer_url, "--listen-client-urls=" + client_url,
                         "--advertise-client-urls=" + client_url, "--snapshot-count=50", "--snapshot-catchup-entries=5"},
                        folder / "etcd.log");

  // etcd knows the ids.
  Node curl(99);
  Answer members;
  REQUIRE(eventually([&] {
    members = curl.ask(peer_url, {.target = "/members"});
    return members.status == 200;
  }));
  const auto id_at = [&](const std::string& url) {
    std::smatch found;
    REQUIRE(std::regex_search(members.body, found, std::regex("\"id\":(\\d+),\"peerURLs\":\\[\"" + url + "\"")));
    return std::stoull(found[1]);
  };
  const raft::NodeId self = id_at(our_url), leader = id_at(peer_url);

  Follower follower;
  CountingLogger logger;
  base::SystemClock clock;
  net::IoThreads threads(1, clock);
  net::HttpServer http;
  const net::Limits limits = transport::Transport::listener_limits();
  auto listener = *net::Listener::open(our_url, threads, {nullptr, &http}, limits, base::null_logger());
  transport::Transport transport({.id = self, .cluster_id = std::stoull(members.header("X-Etcd-Cluster-Id"), nullptr, 16), .peer_urls = {our_url}, .logger = &logger}, threads[0], follower);
  follower.transport = &transport;
  transport.serve(http);
  threads.start();
  listener->start();
  transport.add_peer(leader, {peer_url});

  // An election, and an entry that needs our acknowledgement.
  REQUIRE(eventually([&] { return curl.ask(client_url, json("/v3/kv/put", R"({"key":"Zm9v","value":"aGVsbG8="})")).status == 200; }));
  CHECK(eventually([&] { return follower.has("hello"); }));
  CHECK(logger.count("established TCP streaming connection with remote peer") >= 4);

  // A proposal that a follower passes on: the request that puts "k" = "forwarded", with its id.
  raft::Message proposal = message_of(MessageType::kProp, self, leader, 0);
  proposal.entries.push_back({raft::EntryType::kNormal, 0, 0, base::SharedBytes(base::BytesView("\x22\x0e\x0a\x01k\x12\x09" "forwarded" "\xa2\x06\x02\x08\x07"))});
  transport.send({proposal});
  CHECK(eventually([&] { return curl.ask(client_url, json("/v3/kv/range", R"({"key":"aw=="})")).body.find("Zm9yd2FyZGVk") != std::string::npos; }));

  // etcd deletes the beginning of its log. A follower without any then gets the database.
  for (int i = 0; i < 230; ++i) REQUIRE(curl.ask(client_url, json("/v3/kv/put", R"({"key":"Zm9v","value":"YmFy"})")).status == 200);
  transport.send({follower.lose_log(self, leader)});
  REQUIRE(eventually([&] { return !follower.database().empty(); }));
  const std::string database = follower.database();
  CHECK(database.size() % 4096 == 0);
  CHECK(base::hex(base::BytesView(database).substr(16, 4)) == "edda0ced");  // the magic number of bbolt
  CHECK(eventually([&] { return curl.ask(client_url, json("/v3/kv/put", R"({"key":"Zm9v","value":"bGF0ZXI="})")).status == 200; }));
  CHECK(eventually([&] { return follower.has("later"); }));

  // And back. The leader stores the database, and ignores the message.
  raft::Message snapshot = follower.snapshot();
  std::swap(snapshot.from, snapshot.to);
  auto out = transport.send_snapshot(snapshot, transport::DatabaseForm::kBolt);
  REQUIRE(out->write(database));
  out->end();
  REQUIRE(eventually([&] { return follower.sent().has_value(); }));
  CHECK(*follower.sent());

  // Nothing was lost on the way.
  CHECK(logger.count("lost TCP streaming connection with remote peer") == 0);
  CHECK(transport.numbers().at(0).received_failures == 0);
  transport.stop();
  listener->stop({});
  listener.reset();
  threads.stop();
}
