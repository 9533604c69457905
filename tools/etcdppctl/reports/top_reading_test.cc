#include "top_reading.h"

#include <doctest/doctest.h>

using namespace etcdpp::ctl;

namespace {

constexpr const char* kMetrics =
    "# HELP grpc_server_handled_total calls\n"
    "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Range\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 90\n"
    "grpc_server_handled_total{grpc_code=\"NotFound\",grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 6\n"
    "grpc_server_handled_total{grpc_code=\"Unavailable\",grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 4\n"
    "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Watch\",grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"} 1000\n"
    "etcd_server_request_duration_seconds_bucket{success=\"true\",type=\"Put\",le=\"0.128\"} 7\n"
    "etcd_server_request_duration_seconds_bucket{success=\"true\",type=\"Put\",le=\"+Inf\"} 10\n"
    "etcd_server_request_duration_seconds_count{success=\"true\",type=\"Put\"} 10\n"
    "etcd_server_request_duration_seconds_sum{success=\"true\",type=\"Put\"} 2.5\n"
    "etcd_disk_wal_fsync_duration_seconds_sum 1.5\n"
    "etcd_disk_wal_fsync_duration_seconds_count 300\n"
    "nonsense\n{ \n 5";

TopSample sample_at(int second, std::int64_t revision, std::uint64_t applied, double requests) {
  TopSample sample{.when = std::chrono::steady_clock::time_point(std::chrono::seconds(second))};
  sample.cluster.cluster_id = 0xc1;
  for (const std::uint64_t id : {1, 2}) {
    MemberAnswer answer;
    answer.member.set_id(id);
    answer.member.set_name("m" + std::to_string(id));
    auto& status = answer.status.emplace();
    status.set_leader(1);
    status.mutable_header()->set_revision(revision);
    status.set_raftindex(100);
    status.set_raftappliedindex(id == 1 ? 100 : applied);
    sample.cluster.members.push_back(std::move(answer));
    sample.loads[id] = {.requests = requests, .failed = 0, .slow = requests / 10, .syncs = requests, .sync_seconds = requests / 1000};
  }
  return sample;
}

}  // namespace

TEST_CASE("top: the page of a member tells its load, and lines that make no sense do not count") {
  const MemberLoad load = read_load(kMetrics);
  CHECK(load.requests == 100);
  CHECK(load.failed == 4);
  CHECK(load.slow == 3.0);
  CHECK(load.syncs == 300);
  CHECK(load.sync_seconds == 1.5);
  CHECK(load.kinds.at("Put").count == 10);
  CHECK(load.kinds.at("Put").seconds == 2.5);
  CHECK(!read_load("").slow);
}

TEST_CASE("top: rates are differences per second") {
  TopSample now = sample_at(12, 70, 93, 300);
  now.writes.prefixes = {{"/registry/", {.writes = 30, .bytes = 4000}}};
  const TopReading reading = compare_samples(sample_at(10, 50, 100, 100), now);
  CHECK(reading.revisions == 10);
  REQUIRE(reading.members.size() == 2);
  CHECK(reading.members[0].role == "leader");
  CHECK(reading.members[1].behind == 7);
  REQUIRE(reading.members[1].load.has_value());
  CHECK(reading.members[1].load->requests == 100);
  CHECK(reading.members[1].load->slow == 10.0);
  CHECK(reading.members[1].load->sync_seconds == doctest::Approx(0.001));
  REQUIRE(reading.prefixes.size() == 1);
  CHECK(reading.prefixes[0].writes == 15);
  const std::string text = top_text(reading);
  CHECK(text.starts_with("Cluster c1, revision 70, 10 new revisions per second\n"));
  CHECK(text.find("m2    follower  7 ") != std::string::npos);
  CHECK(text.find("15        2.0 kB   /registry/\n") != std::string::npos);
}

TEST_CASE("top: the slowest requests are those of the last interval") {
  TopSample before = sample_at(10, 50, 100, 100), now = sample_at(12, 70, 100, 300);
  before.loads[1].kinds = {{"Compaction", {1, 9}}, {"Put", {10, 50}}};
  now.loads[1].kinds = {{"Compaction", {1, 9}}, {"Put", {30, 50.04}}};
  now.loads[2].kinds = {{"Range", {4, 1}}};
  const TopReading reading = compare_samples(before, now);
  CHECK(top_text(reading).ends_with("SLOWEST REQUESTS  AT  MEAN TIME  REQUESTS/S\n"
                                    "Range             m2  250.0 ms   2.0\n"
                                    "Put               m1  2.0 ms     10\n"));
}

TEST_CASE("top: a member that has started again has no load yet, and a silent one is named") {
  TopSample now = sample_at(12, 70, 100, 20);
  now.cluster.members[1].status.reset();
  now.cluster.findings = {{"member-stopped", {"m2"}, "m2 does not answer: connection refused\x1b[2J. Start it."}};
  now.loads.erase(2);
  const TopReading reading = compare_samples(sample_at(10, 50, 100, 100), now);
  CHECK(!reading.members[0].load);
  CHECK(!reading.members[1].answers);
  CHECK(top_text(reading).find("m2 does not answer: connection refused\\x1b[2J.\nStart it.\n") != std::string::npos);
}

TEST_CASE("top: numbers in JSON have at most three decimals") {
  CHECK(decimal(0) == "0");
  CHECK(decimal(2.5) == "2.5");
  CHECK(decimal(100) == "100");
  CHECK(decimal(0.00049) == "0");
  CHECK(decimal(1.0 / 3) == "0.333");
}
