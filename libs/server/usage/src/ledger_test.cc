#include <etcdpp/usage/ledger.h>

#include <doctest/doctest.h>

#include <string>

#include <etcdpp/usage/lease_holders.h>

namespace etcdpp::usage {
namespace {

using namespace std::chrono_literals;
using doctest::Approx;

struct LedgerFixture {
  Ledger::Account& account(std::uint64_t connection, const std::string& host = "10.0.0.1") {
    ledger.open(connection);
    Ledger::Account& found = ledger.account(connection, now);
    if (!found.client) ledger.name(found, host + ":" + std::to_string(connection), "", "");
    return found;
  }
  void put(Ledger::Account& writer, const std::string& prefix, std::uint64_t bytes = 100) {
    ++writer.counts.calls;
    ledger.count_prefix(Activity::kWrite, writer, 1, bytes, [&] { return base::BytesView(prefix); });
  }

  base::Instant now = base::Instant() + 1h;
  Ledger ledger{now, 1};
};

TEST_CASE_FIXTURE(LedgerFixture, "usage: a report has the rates of its window, however long that is") {
  for (int second = 0; second < 7200; ++second, now += 1s) put(account(1), second < 7190 ? "/old/" : "/new/");
  for (const auto window : {2s, 60s, 3600s}) CHECK(ledger.report(window, now).total().calls == Approx(1));
  const Report recent = ledger.report(5s, now);
  REQUIRE(recent.writes.size() == 1);
  CHECK(recent.writes[0].prefix == "/new/");
  CHECK(recent.writes[0].traffic.bytes == Approx(100));
  CHECK(recent.writes[0].clients.at(0).client->address == "10.0.0.1:1");
  CHECK(ledger.report(5s, now + 5s).clients.empty());
}

TEST_CASE_FIXTURE(LedgerFixture, "usage: samples estimate small writes, and miss no large one") {
  for (int i = 0; i < 200'000; ++i) put(account(1), "/small/");
  put(account(2), "/large/", 1'000'000);
  const Report report = ledger.report(1s, now + 1s);
  REQUIRE(report.writes.size() == 2);
  CHECK(report.total().calls == 200'001);
  CHECK(report.writes[0].traffic.count == Approx(200'000).epsilon(0.1));
  CHECK(report.writes[1].traffic.bytes == 1'000'000);
}

TEST_CASE_FIXTURE(LedgerFixture, "usage: closed connections add up by host, also for calls that end later") {
  for (std::uint64_t connection = 1; connection <= 2000; ++connection) {
    put(account(connection, "[::1]"), "/a/");
    ledger.close(connection);
  }
  Ledger::Account& late = ledger.account(5, now);
  ledger.name(late, "[::1]:5", "", "");
  put(late, "/a/");
  const Report report = ledger.report(1s, now + 1s);
  REQUIRE(report.clients.size() == 1);
  CHECK(report.clients[0].client->address == "[::1]");
  CHECK(report.clients[0].counts.calls == 2001);
}

TEST_CASE_FIXTURE(LedgerFixture, "usage: countless names stay within the limits, and hide no heavy client") {
  for (std::uint64_t i = 0; i < 5000; ++i, now += 20ms) {
    put(account(10 + i, "host" + std::to_string(i)), "/" + std::to_string(i) + "/");
    put(account(1), "/jobs/" + std::to_string(i) + "/", 10'000);
  }
  const Report report = ledger.report(100s, now);
  CHECK(report.clients.size() <= Ledger::kMaxRows);
  CHECK(report.writes.size() <= Ledger::kMaxRows);
  CHECK(report.total().calls == Approx(100));
  CHECK(report.busiest_client()->client->address == "10.0.0.1:1");
  CHECK(report.writes.at(0).prefix == "/jobs/");
  CHECK(report.writes[0].traffic.count == Approx(50).epsilon(0.05));
  CHECK(report.writes[0].clients.at(0).client->address == "10.0.0.1:1");
}

TEST_CASE_FIXTURE(LedgerFixture, "usage: only lasting waits or refusals are congestion") {
  now += 10s;
  for (int i = 0; i < 1000; ++i) ledger.count_wait(account(1), 2s, now);
  for (int i = 0; i < 1000; ++i, now += 10ms) ledger.count_wait(account(1), 20ms, now);
  CHECK_FALSE(ledger.report(60s, now).congested());
  for (int i = 0; i < 4; ++i, now += 1s) ledger.count_refusal(account(1), now);
  CHECK(ledger.report(60s, now).congested());
  CHECK_FALSE(ledger.report(60s, now + 61s).congested());
}

TEST_CASE("usage: many leases are estimated from a bounded sample, and few are exact again") {
  std::int64_t first_alive = 0;
  LeaseHolders holders([&](std::int64_t id) { return id >= first_alive; });
  const ClientRef client = std::make_shared<const Client>(Client{"a:1"});
  const base::Instant now{};
  for (std::int64_t id = 0; id < 100'000; ++id) holders.note(id, client, now);
  const Report many = combine({Report{.leases = holders.samples(now)}});
  CHECK(many.leases.size() <= LeaseHolders::kMaxLeases);
  CHECK(many.total().leases == Approx(100'000).epsilon(0.1));
  first_alive = 100'000;
  for (std::int64_t id = first_alive; id < first_alive + 7; ++id) holders.note(id, client, now + 1min);
  const Report few = combine({Report{.leases = holders.samples(now + 1min)}});
  CHECK(few.total().leases == 7);
}

}  // namespace
}  // namespace etcdpp::usage
