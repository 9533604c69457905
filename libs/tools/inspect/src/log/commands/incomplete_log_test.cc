// Tests the answers about logs that lack entries: after a received snapshot, after a purge, and in backups of etcd 3.4.

#include <doctest/doctest.h>

#include <map>
#include <random>
#include <sstream>

#include <etcdpp/inspect/log/dump.h>
#include <etcdpp/wal/wal.h>
#include <etcdserverpb/raft_internal.pb.h>
#include <support/fault_env.h>
#include <nlohmann/json.hpp>

namespace etcdpp::inspect::log {
namespace {

using Json = nlohmann::json;

std::string put_of(const std::string& key, const std::string& value, std::int64_t lease = 0) {
  etcdserverpb::InternalRaftRequest request;
  request.mutable_put()->set_key(key);
  request.mutable_put()->set_value(value);
  request.mutable_put()->set_lease(lease);
  return request.SerializeAsString();
}

std::string v2_of(const std::string& method, const std::string& path, const std::string& value,
                  const std::string& more = "") {
  const auto field = [](char tag, const std::string& text) {
    return std::string{tag, static_cast<char>(text.size())} + text;
  };
  return "\x08\x01" + field(0x12, method) + field(0x1a, path) + field(0x22, value) + more;
}

struct TestLog {
  test::FaultEnv env;
  const std::vector<std::string> paths = {"/d"};
  std::unique_ptr<wal::Wal> writer = wal::Wal::create(env, "/d/member/wal", {11, 22}).value();
  std::string text;
  const Sink sink = [this](base::BytesView piece) {
    text += piece;
    return true;
  };

  void add(raft::Index index, raft::Term term, const std::string& data, std::optional<raft::Index> commit = {}) {
    const raft::Entry entry{raft::EntryType::kNormal, term, index, base::SharedBytes(std::string(data))};
    REQUIRE(writer->save({term, 11, commit.value_or(index)}, std::span(&entry, 1)));
  }
  void mark(raft::Index index, raft::Term term) {
    REQUIRE(writer->save_snapshot({index, term, raft::ConfState{.voters = {11, 12}}}));
  }
  std::vector<Json> take_lines() {
    std::vector<Json> lines;
    std::istringstream all(std::exchange(text, {}));
    for (std::string line; std::getline(all, line);) lines.push_back(Json::parse(line));
    return lines;
  }
  std::vector<Json> history_of(const std::string& key) {
    REQUIRE(history(env, paths, key, {.json = true}, {}, sink).value() == Ending::kIntact);
    return take_lines();
  }
};

TEST_CASE_FIXTURE(TestLog, "gap: every answer names the entries that a received snapshot has replaced") {
  add(1, 1, put_of("k", "committed"));
  add(2, 1, put_of("k", "never committed"), 1);
  raft::Index first = 3;
  raft::Index last = 9;
  SUBCASE("beyond the log") {}
  SUBCASE("in the place of entries") {
    first = last = 2;
  }
  mark(last, 2);
  add(last + 1, 2, put_of("k", "later"));

  REQUIRE(verify(env, paths, {.json = true}, {}, sink).value() == Ending::kIntact);
  for (const Json& line : take_lines())
    CHECK(line["gaps"] == Json::array({{{"first-index", first}, {"last-index", last}, {"snapshot", true}}}));
  REQUIRE(summarise(env, paths, {}, {}, {}, sink));
  CHECK(std::exchange(text, {}).contains("a gap from " + std::to_string(first) + " to " + std::to_string(last)));
  REQUIRE(diff(env, "/d", "/d", {}, {}, sink));
  CHECK(text.contains("entries 1 to 1 are the same"));
  CHECK(std::exchange(text, {}).contains("entries 2 to " + std::to_string(last) + " cannot be compared"));

  const std::vector<Json> rows = history_of("k");
  REQUIRE(rows.size() == 5);
  CHECK(rows[0]["revision"] == 2);
  CHECK(rows[1]["committed"] == false);
  CHECK(rows[1].contains("uncertain"));
  CHECK(!rows[2].contains("revision"));
  CHECK(rows[3]["incomplete"] == "entries are missing after index 1");
}

TEST_CASE_FIXTURE(TestLog, "gap: a snapshot at the end of the log leaves the revision of the store unknown") {
  add(1, 1, put_of("k", "v"));
  mark(9, 2);
  REQUIRE(writer->save({2, 11, 9}, {}));
  const std::vector<Json> rows = history_of("k");
  REQUIRE(rows.size() == 3);
  CHECK(!rows[1].contains("store-revision"));
  CHECK(rows[2]["gaps"][0]["last-index"] == 9);
}

TEST_CASE_FIXTURE(TestLog, "gap: a backup of etcd 3.4 has its marker after the entries") {
  add(23, 2, put_of("k", "v"));
  CHECK(verify(env, paths, {}, {}, sink).value() == Ending::kDamaged);
  mark(22, 2);
  CHECK(verify(env, paths, {}, {}, sink).value() == Ending::kIntact);
  CHECK(salvage(env, paths, "/saved", {}, {}, sink).value() == Ending::kIntact);
  CHECK(!text.contains("missing"));
  CHECK(verify(env, std::vector<std::string>{"/saved"}, {}, {}, sink).value() == Ending::kIntact);
}

TEST_CASE_FIXTURE(TestLog, "v2: the history and the filters find the writes to the tree of etcd 2") {
  using namespace std::string_literals;
  add(1, 1, v2_of("PUT", "/1/app/color", "red"));
  add(2, 1, v2_of("PUT", "/1/app/color", "blue", "\x40\x00"s));     // if it does not exist
  add(3, 1, v2_of("PUT", "/1/app/color", "green", "\x32\x03red"));  // if it is red
  add(4, 1, v2_of("PUT", "/1/app/color", "grey", "\x38\x07"));      // if it has index 7
  add(5, 1, v2_of("PUT", "/1/app/color", "brief", "\x48\x05"));     // until time 5
  add(6, 1, v2_of("SYNC", "", "", "\x78\x06"));
  add(7, 1, v2_of("PUT", "/1/app/color", "again"));
  add(8, 1, v2_of("PUT", "/1/application", "other"));
  add(9, 1, v2_of("DELETE", "/1/app", "", "\x60\x01"));  // recursively
  add(10, 1, v2_of("PUT", "/2/users/root", "hash"));
  for (const char* key : {"/app/color", "/1/app/color"}) {
    std::string seen;
    for (const Json& row : history_of(key))
      if (row.contains("index"))
        seen += row.value("value", "-") + (row.contains("refused") ? "! " : row.contains("uncertain") ? "? " : " ");
    CHECK(seen == "red blue! green grey? brief - again - ");
  }
  CHECK(history_of("/2/users/root")[0]["value"] == "<redacted>");
  DumpOptions options{.style = {.json = true}};
  options.filter.prefix = "/app/";
  REQUIRE(dump(env, paths, options, {}, sink));
  CHECK(take_lines().back()["shown"] == 7);
}

TEST_CASE_FIXTURE(TestLog, "history: revisions are right among many keys, with leases and deletions of ranges") {
  std::mt19937 random(1);
  const auto a_key = [&] { return "key/" + std::to_string(random() % 3000); };
  std::map<std::string, std::int64_t> store;
  std::vector<std::pair<std::int64_t, std::int64_t>> expected;
  std::int64_t revision = 1;
  raft::Index index = 0;
  const auto erase_where = [&](const auto& doomed) {
    std::int64_t sub = 0;
    for (auto at = store.begin(); at != store.end();) {
      const bool goes = doomed(at->first, at->second);
      if (goes && at->first == "key/2") expected.emplace_back(revision + 1, sub);
      sub += goes ? 1 : 0;
      at = goes ? store.erase(at) : std::next(at);
    }
    revision += sub > 0 ? 1 : 0;
  };
  for (int round = 0; round < 12; ++round) {
    etcdserverpb::InternalRaftRequest request;
    request.mutable_lease_grant()->set_id(7);
    add(++index, 1, request.SerializeAsString());
    for (int i = 0; i < 400; ++i) {
      const std::string key = i == 0 ? "key/2" : a_key();
      store[key] = random() % 2 == 0 ? 7 : 0;
      add(++index, 1, put_of(key, std::string(300, 'v'), store[key]));
      if (key == "key/2") expected.emplace_back(revision + 1, 0);
      ++revision;
    }
    request.Clear();
    if (round % 2 == 0) {
      const std::string from = a_key();
      const std::string to = a_key();
      request.mutable_delete_range()->set_key(from);
      request.mutable_delete_range()->set_range_end(to);
      erase_where([&](const std::string& key, std::int64_t) { return key >= from && key < to; });
    } else {
      request.mutable_lease_revoke()->set_id(7);
      erase_where([](const std::string&, std::int64_t lease) { return lease == 7; });
    }
    add(++index, 1, request.SerializeAsString());
  }
  const std::vector<Json> rows = history_of("key/2");
  REQUIRE(rows.size() == expected.size() + 2);
  for (std::size_t i = 0; i < expected.size(); ++i) {
    CHECK(rows[i]["revision"] == expected[i].first);
    CHECK(rows[i]["sub-revision"] == expected[i].second);
  }
  CHECK(rows[expected.size()]["store-revision"] == revision);
}

}  // namespace
}  // namespace etcdpp::inspect::log
