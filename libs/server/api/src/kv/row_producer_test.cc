#include <etcdpp/api/kv/row_producer.h>

#include <stdlib.h>

#include <filesystem>
#include <optional>

#include <doctest/doctest.h>

#include <etcdpp/mvcc/store.h>

namespace etcdpp::server {

namespace {

using namespace std::chrono_literals;

/// A call whose client is controlled by the test, in a thread that the test steps.
class SteppedCall final : public net::GrpcCall, private net::Executor {
 public:
  explicit SteppedCall(base::ManualClock& clock) : clock_(clock), wheel_(clock.now()) {}

  std::unique_ptr<net::MessageProducer> producer;
  std::optional<net::Status> aborted;

  /// Advances the time, and runs the timers and tasks that are due.
  void pass(base::Duration time) {
    clock_.advance(time);
    wheel_.advance(clock_.now());
    while (!tasks_.empty())
      for (net::Task& task : std::exchange(tasks_, {})) task();
  }

  const net::GrpcMethod& method() const override { std::abort(); }
  std::string_view metadata(std::string_view) const override { return {}; }
  void visit_metadata(const std::function<void(std::string_view, std::string_view)>&) const override {}
  std::string_view peer() const override { return {}; }
  std::optional<base::Instant> deadline() const override { return {}; }
  base::Instant started_at() const override { return {}; }
  net::Executor& executor() const override { return const_cast<SteppedCall&>(*this); }
  void send_message(std::string) override {}
  void send_message(std::string, std::vector<net::SharedPiece>) override {}
  void send_large(std::uint64_t, std::unique_ptr<net::MessageProducer> made) override { producer = std::move(made); }
  void resume_producer() override {}
  void finish(net::StatusCode, std::string_view) override {}
  void abort(net::Status status) override {
    aborted = std::move(status);
    producer.reset();
  }
  bool done() const override { return aborted.has_value(); }
  bool cancelled() const override { return false; }
  void set_on_cancelled(std::move_only_function<void(net::CancelReason)>) override {}
  std::size_t pending_send_bytes() const override { return 0; }
  void set_on_writable(std::size_t, std::move_only_function<void()>) override {}
  void pause_receiving(bool) override {}
  void arm(net::Timer& timer, base::Instant due) override { wheel_.arm(timer, due); }

 private:
  void on_unreferenced() override {}
  void post(net::Task task) override { tasks_.push_back(std::move(task)); }
  bool is_current() const override { return true; }
  base::Instant now() const override { return clock_.now(); }

  base::ManualClock& clock_;
  net::TimerWheel wheel_;
  std::vector<net::Task> tasks_;
};

/// A client that reads a long list at revision 2001, which a compaction then passes.
struct LongList {
  std::string directory;
  base::ManualClock clock;
  std::unique_ptr<backend::Backend> backend;
  mvcc::Views views;
  std::optional<mvcc::Store> store;
  std::uint64_t index = 0;
  Failure failure{base::null_logger(), {}};
  MemoryBudget budget;
  SteppedCall call{clock};
  std::size_t length = 0;
  std::size_t taken = 0;

  explicit LongList(std::size_t room) : budget(room) {
    directory = (std::filesystem::temp_directory_path() / "etcdpp-rows-XXXXXX").string();
    REQUIRE(::mkdtemp(directory.data()) != nullptr);
    backend::Options options;
    options.data_dir = directory;
    options.env = &base::posix_env();
    options.clock = &clock;
    options.logger = &base::null_logger();
    options.cluster_id = 1;
    options.member_id = 2;
    auto opened = backend::Backend::open(options);
    REQUIRE(opened);
    backend = std::move(*opened);
    store.emplace(*backend, views, nullptr, nullptr);
    REQUIRE(store->restore());
    backend->commit_loop().set_deletion_source(&store->compaction());
    for (int i = 0; i < 2000; ++i) put("key" + std::to_string(i));
    store->publish(index);
  }
  ~LongList() {
    call.producer.reset();
    store.reset();
    backend.reset();
    std::filesystem::remove_all(directory);
  }
  void put(const std::string& key) {
    mvcc::WriteTxn txn(*store);
    txn.put(key, std::string(200, 'v'), 0);
    txn.end();
    backend->buffer().set_applied(++index, 1);
  }
  void ask(RowProducer::Answer answer) {
    auto reader = mvcc::RangeReader::open(store->views());
    REQUIRE(reader);
    mvcc::RangeCursor cursor(mvcc::KeyRange::all(), {}, mvcc::RangeCursor::Hold::kPin);
    REQUIRE(cursor.start(store->views(), *reader));
    REQUIRE(cursor.measure(*reader, SIZE_MAX).value());
    length = 8 + static_cast<std::size_t>(cursor.total_bytes());
    call.send_large(length, std::make_unique<CursorProducer>(RowSource(store->views(), budget, failure), call, answer, std::move(cursor), "head", "tail"));
    take(1000);
  }
  void take(std::size_t bytes) {
    std::string out(bytes, '\0');
    const auto made = call.producer->produce(out.data(), out.size());
    REQUIRE(made);
    taken += *made;
  }
  void compact() {
    put("key0");
    store->publish(index);
    REQUIRE(store->compact(store->revision(), index + 1));
    backend->buffer().set_applied(++index, 1);
    backend->freeze();
    while (backend->commit_loop().step().value()) {
    }
    store->publish(index);
  }
  /// Whether the job of the compaction may begin.
  bool goes_on() { return store->step_compaction(); }
};

}  // namespace

TEST_CASE("rows: a compaction does not wait for a client that takes nothing, and the rest is read ahead") {
  for (const auto answer : {RowProducer::Answer::kChunk, RowProducer::Answer::kWhole}) {
    LongList list(1 << 20);
    list.ask(answer);
    list.call.pass(1min);
    list.compact();
    CHECK_FALSE(list.goes_on());
    list.call.pass(0ms);
    CHECK(list.goes_on());
    REQUIRE_FALSE(list.call.aborted);
    while (list.taken < list.length) list.take(7000);
    CHECK(list.taken == list.length);
  }
}

TEST_CASE("rows: without room to read ahead an idle client loses its answer, one that reads goes on") {
  LongList idle(1000);
  idle.ask(RowProducer::Answer::kChunk);
  idle.call.pass(1s);
  idle.compact();
  CHECK_FALSE(idle.goes_on());
  idle.call.pass(0ms);
  REQUIRE(idle.call.aborted);
  CHECK(idle.call.aborted->code == net::StatusCode::kOutOfRange);
  CHECK(idle.call.aborted->message == "etcdserver: mvcc: required revision has been compacted");
  CHECK(idle.goes_on());

  LongList slow(1000);
  slow.ask(RowProducer::Answer::kWhole);
  slow.compact();
  CHECK_FALSE(slow.goes_on());
  for (int i = 0; i < 40; ++i) {
    slow.call.pass(500ms);
    REQUIRE_FALSE(slow.call.aborted);
    slow.take(100);
    CHECK_FALSE(slow.goes_on());
  }
  // The client may not read for ever.
  for (int i = 0; i < 30 && !slow.call.aborted; ++i) {
    slow.call.pass(500ms);
    if (!slow.call.aborted) slow.take(100);
  }
  REQUIRE(slow.call.aborted);
  CHECK(slow.call.aborted->code == net::StatusCode::kUnavailable);
  CHECK(slow.goes_on());
}

TEST_CASE("rows: the limits of an answer hold for a client that does nothing") {
  LongList whole(1 << 20);
  whole.ask(RowProducer::Answer::kWhole);
  whole.call.pass(5min - 10ms);
  CHECK_FALSE(whole.call.aborted);
  whole.call.pass(20ms);
  REQUIRE(whole.call.aborted);
  CHECK(whole.call.aborted->code == net::StatusCode::kUnavailable);

  LongList chunk(1 << 20);
  chunk.ask(RowProducer::Answer::kChunk);
  chunk.call.pass(1h);
  CHECK_FALSE(chunk.call.aborted);
  chunk.compact();
  CHECK_FALSE(chunk.goes_on());
  chunk.call.pass(0ms);  // the rows are read ahead
  chunk.call.pass(20s);
  CHECK_FALSE(chunk.call.aborted);
  chunk.take(100);
  chunk.call.pass(30s - 10ms);
  CHECK_FALSE(chunk.call.aborted);
  chunk.call.pass(20ms);
  REQUIRE(chunk.call.aborted);
  CHECK(chunk.call.aborted->code == net::StatusCode::kOutOfRange);
}

}  // namespace etcdpp::server
