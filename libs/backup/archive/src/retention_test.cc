#include <etcdpp/archive/retention.h>

#include <doctest/doctest.h>

#include <set>

#include <etcdpp/archive/cleanup.h>
#include <etcdpp/objects/errc.h>
#include <support/fault_env.h>

namespace etcdpp::archive {
namespace {

constexpr std::chrono::hours kTestPeriod(7 * 24);
constexpr std::int64_t kTestDay = 24LL * 3600 * 1000;

/// A store that only has names, and refuses to delete those that are locked.
struct LockingStore final : objects::Store {
  std::string address(const std::string& name) const override { return name; }
  std::unique_ptr<objects::Store> clone(std::function<bool()>) const override { return nullptr; }
  base::Result<std::unique_ptr<packing::Sink>> put(const std::string&) override { return refusal; }
  base::Result<> get(const std::string&, packing::Sink&, const Progress&) override { return refusal; }
  base::Result<> list(const std::string&, const Visit& visit) override {
    for (const std::string& name : names) ETCDPP_TRY(visit({name, 1}));
    return {};
  }
  base::Result<> remove(const std::string& name) override {
    if (locked.contains(name)) return refusal;
    names.erase(name);
    return {};
  }

  const base::Error refusal{objects::Errc::kRefused};
  std::set<std::string> names, locked;
};

struct Expiring {
  /// A snapshot at index 10 with these ages by the member's and the store's clock, and a new one at index 20.
  Listing aged(std::int64_t member_days, std::int64_t store_days) const {
    const std::int64_t now = clock.wall_milliseconds();
    Listing listing(timeline);
    listing.add({.end = {now - member_days * kTestDay, 10, 1}}, now - store_days * kTestDay);
    listing.add({.end = {now, 20, 1}}, now);
    return listing;
  }

  test::FaultEnv disk;
  base::ManualClock clock;
  Writer writer{disk, clock, base::null_logger(), "/wal", 1};
  Timeline timeline;
};

}  // namespace

TEST_CASE("retention: one wall clock alone expires nothing") {
  Expiring member;
  const Retention retention(member.writer, kTestPeriod);
  CHECK(retention.cutoff(member.aged(365, 2)) == 0);
  CHECK(retention.cutoff(member.aged(2, 365)) == 0);
  CHECK(retention.cutoff(member.aged(8, 8)) == 10);
  CHECK(Retention(member.writer, {}).cutoff(member.aged(8, 8)) == 0);
}

TEST_CASE("retention: running time adds up over restarts, also for a snapshot from the future") {
  Expiring member;
  const Listing listing = member.aged(-365, 0);
  for (int day = 1; day <= 7; ++day) {
    Retention retention(member.writer, kTestPeriod);
    retention.observe(listing);
    member.clock.advance(std::chrono::hours(24));
    CHECK(retention.cutoff(listing) == (day < 7 ? 0U : 20U));
    REQUIRE(retention.save());
    member.clock.advance(kTestPeriod);
  }
  ++member.timeline.id;
  Retention other(member.writer, kTestPeriod);
  other.observe(member.aged(0, 0));
  CHECK(other.cutoff(member.aged(0, 0)) == 0);
}

TEST_CASE("cleanup: refused deletions are few, are retried, and block no others") {
  Expiring member;
  LockingStore store;
  for (std::uint64_t index = 1; index <= 1000; ++index)
    store.names.insert(path_of(member.timeline, {.end = {0, index, 1}}));
  store.locked = store.names;
  const Folder folder{member.writer, store, member.timeline};
  Cleanup cleanup(member.writer, store, std::chrono::minutes(1));
  cleanup.expire(folder.listing().value(), 1000);
  for (int step = 0; step < 10; ++step) cleanup.step();
  CHECK(cleanup.failures() > 0);
  CHECK(cleanup.failures() < 20);

  store.locked.erase(std::next(store.locked.begin(), 3), store.locked.end());
  std::size_t remaining = 0;
  SUBCASE("three objects stay locked") {
    remaining = 4;
  }
  SUBCASE("the base snapshot that replaced them is lost") {
    store.names.erase(std::prev(store.names.end()));
    cleanup.expire(folder.listing().value(), 0);
    remaining = 999;
  }
  for (int step = 0; step < 50; ++step) {
    member.clock.advance(std::chrono::minutes(1));
    cleanup.step();
  }
  CHECK(store.names.size() == remaining);
}

TEST_CASE("archive names: they identify the set of recipients") {
  Expiring member;
  CHECK(member.writer.key() == key_of(Item{}));
  member.writer.recipients = {{"bc"}, {"a"}, {"bc"}};
  const KeyId key = member.writer.key();
  CHECK_MESSAGE(key_text(key) == "ba7816bf", "the SHA-256 of abc begins with this");
  CHECK(key_of({.writer = writer_id(key, ~0ULL), .encrypted = true}) == key);
  CHECK(key_of({.writer = 0xa1f98364353aa973, .encrypted = true}) == kUnknownKey);
}

}  // namespace etcdpp::archive
