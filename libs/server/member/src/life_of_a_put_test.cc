// This is docs/LIFE_OF_A_PUT.md as a test. It sends a put through a whole member without threads, and looks at the
// member after each step.
#include <doctest/doctest.h>

#include <deque>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/random.h>
#include <etcdpp/member/member.h>
#include <etcdpp/wal/wal.h>

#include <etcdserverpb/rpc.pb.h>

using namespace etcdpp;

namespace {

/// Replaces the I/O thread of the client's connection. It runs its tasks when the test tells it to.
class IoThreadByHand final : public base::Executor {
 public:
  explicit IoThreadByHand(const base::Clock& clock) : clock_(clock) {}
  void post(base::Task task) override { tasks_.push_back(std::move(task)); }
  bool is_current() const override { return false; }
  base::Instant now() const override { return clock_.now(); }
  void run() {
    for (; !tasks_.empty(); tasks_.pop_front()) tasks_.front()();
  }

 private:
  const base::Clock& clock_;
  std::deque<base::Task> tasks_;
};

/// A member on a real disk. The test steps its loops.
class SteppedMember {
 public:
  SteppedMember() : folder_(std::filesystem::temp_directory_path() / ("etcdpp-put-" + base::hex(base::random_seed()))) {
    std::filesystem::create_directories(folder_);
    config_.data_dir = folder_ / "data";
    auto opened = server::Member::open({.config = config_,
                                        .env = base::posix_env(),
                                        .clock = clock_,
                                        .logger = base::null_logger(),
                                        .seed = 1,
                                        .on_failure = [](const base::Error&) {},
                                        .on_ready = {}});
    REQUIRE_MESSAGE(opened, opened.error().message());
    member_ = std::move(*opened);
  }
  ~SteppedMember() {
    member_.reset();
    std::filesystem::remove_all(folder_);
  }

  /// Steps all loops until the member serves clients and has nothing left to do.
  void settle() {
    for (int rounds = 0; rounds < 1'000; ++rounds) {
      const bool worked = member_->step_core() | *member_->wal_loop().step() | *member_->committer().step();
      if (worked) continue;
      if (member_->state().published && member_->backend()->committed_index() == member_->state().applied) return;
      clock_.advance(config_.heartbeat_interval);
      member_->tick();
    }
    FAIL("the member does not come to rest");
  }

  server::Member& operator*() { return *member_; }
  base::ManualClock& clock() { return clock_; }
  std::string log_directory() const { return config_.effective_wal_dir(); }

 private:
  const std::filesystem::path folder_;
  config::Config config_;
  base::ManualClock clock_;
  std::unique_ptr<server::Member> member_;
};

}  // namespace

TEST_CASE("life of a put: what has happened after each hop") {
  SteppedMember stepped;
  stepped.settle();
  server::Member& member = *stepped;
  const std::int64_t revision = member.views().revision();
  const std::uint64_t last_index = member.state().applied;

  // Hops 1 to 3 are the network and the service. What they hand on are the bytes of the request.
  etcdserverpb::PutRequest request;
  request.set_key("greeting");
  request.set_value("hello");

  // Hop 4: the proposal waits in the Proposer, together with its waiter. Nothing else has happened.
  IoThreadByHand io_thread(member.clock());
  std::optional<base::Result<server::ResponseMessage>> answer;
  member.proposer().propose({}, server::RequestField::kPut, request.SerializeAsString(),
                            [&](base::Result<server::ResponseMessage> given) { answer = std::move(given); }, io_thread);
  CHECK(member.proposer().pending() == 1);
  CHECK(member.wal_loop().idle());

  // Hops 5 and 6: raft has appended the entry, and the log loop has it. It is not committed, because it is not on disk.
  while (member.step_core()) {
  }
  CHECK_FALSE(member.wal_loop().idle());
  CHECK(member.state().committed == last_index);

  // Hop 7: the entry is on disk. Raft has not handled the acknowledgement yet, so nothing is committed.
  REQUIRE(member.wal_loop().step());
  const auto log = wal::read_all(base::posix_env(), stepped.log_directory(), {});
  REQUIRE(log);
  CHECK(log->entries.back().index == last_index + 1);
  CHECK(log->entries.back().data.view().find("hello") != base::BytesView::npos);
  CHECK(member.state().committed == last_index);
  CHECK(member.views().revision() == revision);

  // Hops 9 to 12: the entry is committed and applied, and a View with the new revision is published.
  while (member.step_core()) {
  }
  CHECK(member.state().committed == last_index + 1);
  CHECK(member.state().applied == last_index + 1);
  CHECK(member.views().revision() == revision + 1);
  CHECK(member.proposer().pending() == 0);
  CHECK(member.wal_loop().idle());  // the new commit index waits for the next entry

  // Hop 13: the answer has gone to the client's I/O thread, which gives it.
  CHECK_FALSE(answer.has_value());
  io_thread.run();
  REQUIRE(answer.has_value());
  REQUIRE(*answer);
  const auto* response = dynamic_cast<const etcdserverpb::PutResponse*>((*answer)->get());
  REQUIRE(response);
  CHECK(response->header().revision() == revision + 1);

  // No client waits for the database: it gets the row with a later commit.
  CHECK(member.backend()->committed_index() == last_index);
  stepped.settle();
  CHECK(member.backend()->committed_index() >= last_index + 1);
}
