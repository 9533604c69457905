// Makes the requests of a service within a member: no sockets, and no threads but that of the test.
#include <etcdpp/api/call/local_client.h>

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/api/call/status_map.h>
#include <etcdpp/api/kv/kv_service.h>
#include <etcdpp/api/lease/lease_service.h>
#include <etcdpp/api/watch/watch_service.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/random.h>
#include <etcdpp/lease/errc.h>
#include <etcdpp/member/member.h>
#include <etcdpp/member/ports/reader_pool.h>
#include <etcdpp/mvcc/errc.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

namespace pb = etcdserverpb;

constexpr std::size_t kLargestLocalAnswer = 1 << 20;

Origin nobody() { return {Caller::nobody(), "test", {}}; }

/// A member with the services that the client uses.
class ServingMember {
 public:
  explicit ServingMember(const std::function<void(config::Config&)>& set = {})
      : folder_(std::filesystem::temp_directory_path() / ("etcdpp-local-" + base::hex(base::random_seed()))), io_(0, clock_) {
    std::filesystem::create_directories(folder_);
    config_.data_dir = folder_ / "data";
    config_.unsafe_no_fsync = true;  // the test has no power loss
    if (set) set(config_);
    auto opened = Member::open({.config = config_,
                                .env = base::posix_env(),
                                .clock = clock_,
                                .logger = base::null_logger(),
                                .seed = 1,
                                .on_failure = [](const base::Error& error) { FAIL(error.message()); },
                                .on_ready = {}});
    REQUIRE_MESSAGE(opened, opened.error().message());
    member_ = std::move(*opened);
    const Basics basics = member_->basics();
    const Cluster cluster = member_->cluster();
    const Storage storage = member_->storage();
    keyring_ = *Keyring::open(config_, base::posix_env(), clock_, base::null_logger());
    gate_.emplace(server_, basics, cluster, storage, *keyring_);
    kv_.emplace(basics, cluster, *gate_, storage, readers_);
    lease_.emplace(basics, cluster, *gate_, storage, member_->lessors(), readers_);
    watch_.emplace(basics, cluster, *gate_, storage, 1, readers_.rows());
    const auto add = [this](auto& service) {
      service->add_thread(io_);
      service->add_methods();
    };
    add(kv_);
    add(lease_);
    add(watch_);
    client_.add_thread(io_);
    run_until("the member serves", [this] { return member_->state().published.load(); });
  }
  ~ServingMember() {
    member_->stop();
    member_->close();
    for (int i = 0; i < 10; ++i) io_.step({});
    watch_.reset();
    lease_.reset();
    kv_.reset();
    member_.reset();
    std::filesystem::remove_all(folder_);
  }

  /// Runs everything that a member's threads run, one after the other.
  void run_until(const char* what, const std::function<bool()>& reached) {
    for (int round = 0; round < 2'000; ++round) {
      if (reached()) return;
      io_.step({});
      member_->step_core();
      REQUIRE(member_->wal_loop().step());
      REQUIRE(member_->committer().step());
      readers_.step(clock_.now());
      watch_->history_loop().step();
      clock_.advance(std::chrono::milliseconds(10));
      if (round % 10 == 0) member_->tick();
    }
    FAIL("this does not happen: " << what);
  }

  /// Sends a request, and waits for its answer.
  template <typename Request, typename Response>
  base::Result<Response> ask(void (LocalClient::*method)(const Origin&, const Request&, net::Executor&, Done<Response>) const, const Request& request) {
    std::optional<base::Result<Response>> answer;
    (client_.*method)(nobody(), request, io_, [&answer](base::Result<Response> given) {
      CHECK_FALSE(answer.has_value());
      answer = std::move(given);
    });
    CHECK_FALSE(answer.has_value());  // never during the call
    run_until("the answer comes", [&answer] { return answer.has_value(); });
    return *std::move(answer);
  }

  base::Result<pb::PutResponse> put(const std::string& key, const std::string& value, std::int64_t lease = 0) {
    pb::PutRequest request;
    request.set_key(key);
    request.set_value(value);
    request.set_lease(lease);
    return ask(&LocalClient::put, request);
  }
  base::Result<pb::RangeResponse> get(const std::string& key, const std::string& end = {}) {
    pb::RangeRequest request;
    request.set_key(key);
    request.set_range_end(end);
    return ask(&LocalClient::range, request);
  }

  const LocalClient& client() { return client_; }
  net::Executor& thread() { return io_; }
  Member& member() { return *member_; }

 private:
  const std::filesystem::path folder_;
  base::ManualClock clock_;
  config::Config config_;
  net::GrpcServer server_;
  net::IoThread io_;
  std::unique_ptr<Member> member_;
  ReaderPool readers_;
  std::unique_ptr<Keyring> keyring_;
  std::optional<Gate> gate_;
  std::optional<KvService> kv_;
  std::optional<LeaseService> lease_;
  std::optional<WatchService> watch_;
  LocalClient client_{server_, kLargestLocalAnswer};
};

template <typename T>
void check_refused(const base::Result<T>& answer, const base::Error& why) {
  REQUIRE_FALSE(answer.has_value());
  const net::Status given = status_of(answer.error()), expected = status_of(why);
  CHECK(given.code == expected.code);
  CHECK(given.message == expected.message);
}

}  // namespace

TEST_CASE("local client: what was put is read, also in the order of its creation, until it is deleted") {
  ServingMember serving;
  const auto first = serving.put("lock/b", "1");
  const auto second = serving.put("lock/a", "2");
  REQUIRE(first);
  REQUIRE(second);
  CHECK(second->header().revision() == first->header().revision() + 1);
  CHECK(second->header().member_id() == serving.member().state().member_id);
  CHECK(second->header().raft_term() != 0);

  const auto one = serving.get("lock/a");
  REQUIRE(one);
  REQUIRE(one->kvs_size() == 1);
  CHECK(one->kvs(0).value() == "2");

  // This is how a lock finds its owner.
  pb::RangeRequest owner;
  owner.set_key("lock/");
  owner.set_range_end("lock0");
  owner.set_sort_target(pb::RangeRequest::CREATE);
  owner.set_sort_order(pb::RangeRequest::ASCEND);
  owner.set_limit(1);
  const auto owned = serving.ask(&LocalClient::range, owner);
  REQUIRE(owned);
  REQUIRE(owned->kvs_size() == 1);
  CHECK(owned->kvs(0).key() == "lock/b");
  CHECK(owned->count() == 2);

  pb::DeleteRangeRequest all;
  all.set_key("lock/");
  all.set_range_end("lock0");
  all.set_prev_kv(true);
  const auto deleted = serving.ask(&LocalClient::delete_range, all);
  REQUIRE(deleted);
  CHECK(deleted->deleted() == 2);
  CHECK(deleted->prev_kvs_size() == 2);
  CHECK(serving.get("lock/", "lock0").value().count() == 0);
}

TEST_CASE("local client: a transaction takes one branch, whether it writes or only reads") {
  ServingMember serving;
  pb::TxnRequest txn;
  auto& compare = *txn.add_compare();
  compare.set_key("lock/1");
  compare.set_target(pb::Compare::CREATE);
  compare.set_create_revision(0);
  txn.add_success()->mutable_request_put()->set_key("lock/1");
  txn.add_failure()->mutable_request_range()->set_key("lock/1");
  const auto taken = serving.ask(&LocalClient::txn, txn);
  REQUIRE(taken);
  CHECK(taken->succeeded());
  const auto again = serving.ask(&LocalClient::txn, txn);
  REQUIRE(again);
  CHECK_FALSE(again->succeeded());
  CHECK(again->responses(0).response_range().kvs(0).create_revision() == taken->header().revision());

  txn.clear_success();
  const auto read = serving.ask(&LocalClient::txn, txn);
  REQUIRE(read);
  CHECK(read->responses(0).response_range().count() == 1);
}

TEST_CASE("local client: a request passes the checks that a client's request passes") {
  ServingMember serving([](config::Config& config) {
    config.max_request_bytes = 10'000;
    config.max_txn_ops = 2;
  });
  check_refused(serving.put("", "v"), Errc::kEmptyKey);
  check_refused(serving.put("k", std::string(20'000, 'v')), Errc::kRequestTooLarge);
  check_refused(serving.put("k", "v", 4711), lease::Errc::kNotFound);
  check_refused(serving.get(""), Errc::kEmptyKey);

  pb::TxnRequest txn;
  for (int i = 0; i < 2; ++i) txn.add_success()->mutable_request_put()->set_key("k");
  check_refused(serving.ask(&LocalClient::txn, txn), Errc::kDuplicateKey);
  txn.add_success()->mutable_request_put()->set_key("l");
  check_refused(serving.ask(&LocalClient::txn, txn), Errc::kTooManyOperations);

  pb::RangeRequest future;
  future.set_key("k");
  future.set_revision(1'000'000);
  check_refused(serving.ask(&LocalClient::range, future), mvcc::Errc::kFutureRevision);
  CHECK(serving.get("k").value().count() == 0);
}

TEST_CASE("local client: a full database refuses puts and leases, and raises the alarm") {
  ServingMember serving([](config::Config& config) { config.quota_backend_bytes = 50'000; });
  base::Result<pb::PutResponse> put = serving.put("k", std::string(1'000, 'v'));
  for (int i = 0; i < 100 && put; ++i) put = serving.put("k", std::string(1'000, 'v'));
  check_refused(put, Errc::kNoSpace);
  CHECK(serving.member().facts()->alarms.any(AlarmKind::kNoSpace));
  pb::LeaseGrantRequest grant;
  grant.set_ttl(10);
  check_refused(serving.ask(&LocalClient::grant_lease, grant), Errc::kNoSpace);
  CHECK(serving.get("k").value().count() == 1);
}

TEST_CASE("local client: a lease gets an id, and takes keys") {
  ServingMember serving;
  pb::LeaseGrantRequest grant;
  grant.set_ttl(60);
  const auto granted = serving.ask(&LocalClient::grant_lease, grant);
  REQUIRE(granted);
  CHECK(granted->id() != 0);
  REQUIRE(serving.put("k", "v", granted->id()));
  CHECK(serving.get("k").value().kvs(0).lease() == granted->id());
}

TEST_CASE("local client: a watch gets past and new events until it is given up") {
  ServingMember serving;
  const std::int64_t from = serving.put("k", "old").value().header().revision();
  std::vector<std::string> seen;
  bool created = false;
  LocalWatch watch;
  pb::WatchCreateRequest request;
  request.set_key("k");
  request.set_start_revision(from);
  watch = serving.client().watch(nobody(), request, serving.thread(), [&](const base::Result<pb::WatchResponse>& response) {
    REQUIRE(response);
    created |= response->created();
    for (const mvccpb::Event& event : response->events()) {
      seen.push_back(event.type() == mvccpb::Event::DELETE ? "deleted" : event.kv().value());
      if (event.type() == mvccpb::Event::DELETE) watch = LocalWatch();  // the watch ends within its own response
    }
  });
  CHECK_FALSE(created);
  serving.run_until("the watch gets the past event", [&] { return seen.size() == 1; });
  CHECK(created);
  REQUIRE(serving.put("k", "new"));
  pb::DeleteRangeRequest erase;
  erase.set_key("k");
  REQUIRE(serving.ask(&LocalClient::delete_range, erase));
  serving.run_until("the watch sees the deletion", [&] { return seen.size() == 3; });
  REQUIRE(serving.put("k", "unseen"));
  REQUIRE(serving.get("k"));
  CHECK(seen == std::vector<std::string>{"old", "new", "deleted"});
}

TEST_CASE("local client: a long answer arrives whole, and one above the limit is refused") {
  ServingMember serving;
  // More than 64 KiB are read while the client takes them. More than 1,000 keys are sorted by the `reader` thread.
  constexpr int kKeys = 1'200;
  pb::TxnRequest txn;
  for (int i = 0; i < kKeys; ++i) {
    auto& put = *txn.add_success()->mutable_request_put();
    put.set_key("k" + std::to_string(10'000 + i));
    put.set_value(std::string(400, 'v'));
    if (txn.success_size() < 100) continue;
    REQUIRE(serving.ask(&LocalClient::txn, txn));
    txn.clear_success();
  }
  const auto list = serving.get("k", "l");
  REQUIRE(list);
  REQUIRE(list->kvs_size() == kKeys);
  CHECK(list->ByteSizeLong() > 400'000);

  pb::RangeRequest sorted;
  sorted.set_key("k");
  sorted.set_range_end("l");
  sorted.set_sort_target(pb::RangeRequest::KEY);
  sorted.set_sort_order(pb::RangeRequest::DESCEND);
  const auto reversed = serving.ask(&LocalClient::range, sorted);
  REQUIRE(reversed);
  REQUIRE(reversed->kvs_size() == kKeys);
  CHECK(reversed->kvs(0).key() == list->kvs(kKeys - 1).key());

  for (int i = 0; i < 3; ++i) REQUIRE(serving.put("large" + std::to_string(i), std::string(kLargestLocalAnswer / 2, 'v')));
  const auto refused = serving.get("l", "m");
  REQUIRE_FALSE(refused);
  CHECK(status_of(refused.error()).code == net::StatusCode::kResourceExhausted);
  CHECK(serving.get("large0").value().kvs_size() == 1);
}

}  // namespace etcdpp::server
