
#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <map>

#include <etcdpp/inspect/log/dump.h>
#include <etcdpp/proto/wire.h>
#include <etcdpp/wal/wal.h>
#include <etcdserverpb/raft_internal.pb.h>
#include <nlohmann/json.hpp>
#include <raftpb/raft.pb.h>
#include <support/fault_env.h>

using namespace etcdpp;
using test::FaultEnv;
using inspect::log::DumpOptions;
using inspect::log::Ending;
using wal::Wal;

namespace {

const std::string kDir = "/d/member/wal";

struct Dumped {
  Ending ending;
  std::string text;
};

Dumped dump(FaultEnv& env, const DumpOptions& options = {}, const std::string& path = "/d") {
  std::string text;
  const std::vector<std::string> paths = {path};
  const auto ending = inspect::log::dump(env, paths, options, {}, [&](base::BytesView piece) {
    text += piece;
    return true;
  });
  REQUIRE_MESSAGE(ending, ending.error().message());
  return {*ending, text};
}

bool has(const std::string& text, std::string_view part) { return text.find(part) != std::string::npos; }

raft::Entry request(raft::Index index, const std::function<void(etcdserverpb::InternalRaftRequest&)>& fill) {
  etcdserverpb::InternalRaftRequest made;
  made.mutable_header()->set_id(0xabc);
  made.mutable_header()->set_username("operator");
  fill(made);
  return {raft::EntryType::kNormal, 2, index, base::SharedBytes(made.SerializeAsString())};
}

// A log with records of many kinds.
std::vector<raft::Entry> some_entries() {
  std::vector<raft::Entry> entries;
  raftpb::ConfChange change;
  change.set_type(raftpb::ConfChangeAddNode);
  change.set_node_id(0xe860b7bb8b36dbde);
  entries.push_back({raft::EntryType::kConfChange, 1, 1, base::SharedBytes(change.SerializeAsString())});
  entries.push_back({raft::EntryType::kNormal, 2, 2, {}});
  entries.push_back(request(3, [](auto& r) {
    r.mutable_put()->set_key("evil\x1b[31mkey");
    r.mutable_put()->set_value("quote\" and \\");
    r.mutable_put()->set_lease(0x1234);
  }));
  entries.push_back(request(4, [](auto& r) {
    r.mutable_auth_user_add()->set_name("root");
    r.mutable_auth_user_add()->set_password("hunter2");
    r.mutable_auth_user_add()->set_hashedpassword("$2a$10$secret");
  }));
  entries.push_back(request(5, [](auto& r) { r.mutable_authenticate()->set_simple_token("toktoktok.17"); }));
  entries.push_back(request(6, [](auto& r) {
    auto* txn = r.mutable_txn();
    for (int depth = 0; depth < 126; ++depth) txn = txn->add_success()->mutable_request_txn();
    txn->add_failure()->mutable_request_delete_range()->set_key("deepest");
  }));
  entries.push_back({raft::EntryType::kNormal, 2, 7, base::SharedBytes(std::string_view("\xff\xff no request"))});
  return entries;
}

void make_log(FaultEnv& env, const std::vector<raft::Entry>& entries, wal::Options options = {}) {
  REQUIRE(env.make_directories("/d/member"));
  auto log = Wal::create(env, kDir, {11, 22}, options);
  REQUIRE(log);
  for (const raft::Entry& entry : entries) REQUIRE((*log)->save({entry.term, 11, entry.index}, std::span(&entry, 1)));
  REQUIRE((*log)->close());
}

const std::string kFirst = kDir + "/0000000000000000-0000000000000000.wal";

}  // namespace

TEST_CASE("dump: requests in words, nothing for a terminal to obey, no secrets") {
  FaultEnv env;
  make_log(env, some_entries());
  for (const bool json : {false, true}) {
    for (const bool hex : {false, true}) {
      const Dumped dumped = dump(env, {.style = {.json = json, .full = true}, .hex = hex});
      CHECK(dumped.ending == Ending::kIntact);
      CHECK(has(dumped.text, "ConfChangeAddNode"));
      CHECK(has(dumped.text, "e860b7bb8b36dbde"));
      CHECK(has(dumped.text, "deepest"));
      CHECK(has(dumped.text, "1234"));
      CHECK(has(dumped.text, "<redacted>"));
      CHECK(has(dumped.text, "undecodable"));
      CHECK(has(dumped.text, "intact"));
      CHECK(dumped.text.find_first_not_of("\n !\"#$%&'()*+,-./0123456789:;<=>?@ABCDEFGHIJKLMNOPQRSTUVWXYZ[\\]^_`abcdefghijklmnopqrstuvwxyz{|}~") == std::string::npos);
      for (const char* secret : {"hunter2", "$2a$10$secret", "toktoktok"}) {
        CHECK(!has(dumped.text, secret));
        // The secret must not appear in the hexadecimal bytes either, however they are grouped.
        std::string digits;
        for (const char c : dumped.text)
          if (c != ' ') digits += c;
        CHECK(!has(digits, base::hex(base::BytesView(secret))));
      }
    }
  }
  CHECK(has(dump(env).text, R"(kind=put request={key="evil\x1b[31mkey" value="quote\" and \\" lease=1234})"));
  CHECK(has(dump(env).text, "user=\"operator\""));
}

TEST_CASE("dump: requests to the store of etcd 2, as etcd 3.5 and older log them") {
  using proto::append_varint;
  // etcd's encoder for this message writes every field in order, including zeros.
  const auto v2 = [](const std::string& method, const std::string& path, const std::string& value) {
    base::Bytes out = "\x08\x81\x20";
    for (const auto& [field, text] : {std::pair(2, method), std::pair(3, path), std::pair(4, value), std::pair(6, std::string())}) {
      if (field == 6) out += std::string("\x28\x00", 2);
      out += static_cast<char>(field << 3 | 2);
      append_varint(text.size(), out);
      out += text;
    }
    for (const char field : {7, 9, 10, 11, 12, 13, 14, 15}) out += std::string{static_cast<char>(field << 3), '\0'};
    return out + std::string("\x80\x01\x00", 3);
  };
  const std::string nested = v2("PUT", "/0/version", "3.4.0");
  std::vector<raft::Entry> entries;
  for (const std::string& data : {v2("PUT", "/0/members/3b7eaae1345643c9/attributes", R"({"name":"default"})"), v2("DELETE", "/1/key", ""), v2("SYNC", "", ""),
                                  v2("PUT", "/2/users/root", R"({"password":"$2a$10$secret"})"), "\x12" + std::string(1, static_cast<char>(nested.size())) + nested})
    entries.push_back({raft::EntryType::kNormal, 1, entries.size() + 1, base::SharedBytes(data)});
  FaultEnv env;
  make_log(env, entries);
  const std::string text = dump(env, {.hex = true}).text;
  CHECK(has(text, R"(kind=v2_request request={ID=1001 method="PUT" path="/0/members/3b7eaae1345643c9/attributes" value="{\"name\":\"default\"}"})"));
  CHECK(has(text, R"(request={ID=1001 method="DELETE" path="/1/key"})"));
  CHECK(has(text, R"(method="SYNC" path=""})"));
  CHECK(has(text, R"(method="PUT" path="/0/version" value="3.4.0"})"));
  CHECK(has(text, R"(path="/2/users/root" value="<redacted>"})"));
  std::string digits = text;
  std::erase(digits, ' ');
  CHECK(!has(digits, base::hex(base::BytesView("$2a$10$secret"))));
  CHECK(!has(text, "txn"));
  DumpOptions only;
  only.filter.kinds = {"v2"};
  only.filter.index = inspect::log::NumberRange{2, 2};
  CHECK(has(dump(env, only).text, "DELETE"));
  const std::vector<std::string> paths = {"/d"};
  std::string summary;
  REQUIRE(inspect::log::summarise(env, paths, {}, {}, {}, [&](base::BytesView piece) {
    summary += piece;
    return true;
  }));
  CHECK(has(summary, "v2_request"));
  CHECK(has(summary, "needs etcd 3.0 or newer"));
}

TEST_CASE("dump: one JSON object a line, the verdict last") {
  FaultEnv env;
  make_log(env, some_entries());
  const std::string text = dump(env, {.style = {.json = true}}).text;
  std::vector<nlohmann::json> lines;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = text.find('\n', at);
    lines.push_back(nlohmann::json::parse(text.substr(at, end - at)));
    at = end + 1;
  }
  CHECK(lines.size() == 4 + 7 * 3 + 1);
  CHECK(lines[0]["type"] == "crc");
  CHECK(lines[0]["word"] == "860000000000001a");
  CHECK(lines[2]["offset"] == 64);
  CHECK(lines.back()["verdict"] == "intact");
  CHECK(lines.back()["last-index"] == 7);
}

TEST_CASE("dump: the last few, frames alone") {
  FaultEnv env;
  make_log(env, some_entries());
  const std::string last = dump(env, {.last = 3}).text;
  CHECK(has(last, "index=7"));
  CHECK(!has(last, "index=6"));
  CHECK(has(last, "segment " + kFirst));
  const std::string frames = dump(env, {.frames_only = true}).text;
  CHECK(has(frames, "entry"));
  CHECK(!has(frames, "kind="));
}

TEST_CASE("dump: a reader that leaves ends it quietly") {
  FaultEnv env;
  std::vector<raft::Entry> entries;
  for (raft::Index i = 1; i <= 3000; ++i) entries.push_back({raft::EntryType::kNormal, 1, i, {}});
  make_log(env, entries);
  int pieces = 0;
  const std::vector<std::string> paths = {"/d", "/d", "/d"};
  const auto ending = inspect::log::dump(env, paths, {}, {}, [&](base::BytesView) { return ++pieces < 2; });
  CHECK(ending.has_value());
  CHECK(pieces == 2);
}

TEST_CASE("dump: paths are data directories, log directories or segments, what cannot be read is an error") {
  FaultEnv env;
  wal::Options options;
  options.segment_size = 1000;
  std::vector<raft::Entry> entries;
  for (raft::Index i = 1; i <= 60; ++i) entries.push_back({raft::EntryType::kNormal, 1, i, base::SharedBytes(std::string(100, 'x'))});
  make_log(env, entries, options);
  const std::string whole = dump(env, {.frames_only = true}).text;
  CHECK(dump(env, {.frames_only = true}, kDir).text == whole);
  CHECK(dump(env, {.frames_only = true}, "/d/member").text == whole);
  CHECK(has(whole, "entries 1 to 60"));
  // When a later segment is read alone, its checksum record has the value to continue from.
  const auto names = env.list(kDir).value();
  REQUIRE(names.size() > 3);
  CHECK(dump(env, {}, kDir + "/" + names[2]).ending == Ending::kIntact);
  // A segment is missing from the sequence.
  REQUIRE(env.remove(kDir + "/" + names[2]));
  CHECK(dump(env).ending == Ending::kDamaged);
  const std::vector<std::string> absent = {"/nowhere"};
  CHECK(!inspect::log::dump(env, absent, {}, {}, [](base::BytesView) { return true; }));
  REQUIRE(env.make_directories("/e"));
  const std::vector<std::string> no_log = {"/e"};
  CHECK(inspect::log::dump(env, no_log, {}, {}, [](base::BytesView) { return true; }).error().code == wal::Errc::kFileNotFound);
}

TEST_CASE("dump: at every cut and every flipped byte the verdict is what opening does") {
  FaultEnv env;
  auto entries = some_entries();
  entries.resize(5);
  make_log(env, entries);
  const std::string whole = env.contents(kFirst);
  const std::string intact = whole.substr(0, whole.find_last_not_of('\0') + 1 + 256);
  const auto judge = [&](const std::string& bytes) {
    env.plant(kFirst, bytes);
    const Dumped dumped = dump(env, {.hex = true, .show_damaged = true});
    CHECK(!has(dumped.text, "hunter2"));
    CHECK(!has(dumped.text, base::hex(base::BytesView("nter2"))));
    const auto opened = Wal::open(env, kDir, {});
    if (!opened) {
      CHECK(dumped.ending == Ending::kDamaged);
      // A refused log is not changed, and the error names the position and the command to run.
      CHECK(env.contents(kFirst) == bytes);
      CHECK(has(opened.error().message(), "waldump --verify " + kDir));
      CHECK(has(opened.error().message(), kDir));
    } else if (opened->read.repaired) {
      CHECK(dumped.ending == Ending::kTornTail);
      CHECK(has(dumped.text.substr(dumped.text.find("verdict: ")), "at byte " + std::to_string(env.contents(kFirst).size()) + " of"));
      CHECK(env.contents(kFirst + ".broken") == bytes);
    } else {
      CHECK((dumped.ending == Ending::kIntact || dumped.ending == Ending::kHiddenData || dumped.ending == Ending::kContradiction));
    }
    return dumped.ending;
  };
  std::map<Ending, int> endings;
  for (std::size_t length = 0; length <= intact.size(); ++length) {
    CAPTURE(length);
    ++endings[judge(intact.substr(0, length))];
  }
  CHECK(endings[Ending::kTornTail] > 400);
  CHECK(endings[Ending::kDamaged] > 10);
  for (std::size_t at = 0; at < intact.size(); ++at) {
    for (const unsigned flip : {0x01u, 0x40u, 0x80u, 0xffu}) {
      CAPTURE(at);
      CAPTURE(flip);
      std::string damaged = intact;
      damaged[at] = static_cast<char>(static_cast<unsigned char>(damaged[at]) ^ flip);
      ++endings[judge(damaged)];
    }
  }
  CHECK(endings[Ending::kDamaged] > 1000);
  // The last frame is a seal, so zeros before it are never the work of a crash.
  const std::size_t last_seal = (whole.find_last_not_of('\0') + 8) / 8 * 8 - 40;
  for (std::size_t at = 0; at < last_seal; at += 8) {
    CAPTURE(at);
    const Ending ending = judge(std::string(intact).replace(at, last_seal - at, last_seal - at, '\0'));
    CHECK(ending == Ending::kDamaged);
  }
}

TEST_CASE("dump: seals are shown without their secret") {
  FaultEnv env;
  make_log(env, some_entries());
  const std::string secret = base::hex(base::BytesView(env.contents(kFirst)).substr(14, 4));
  const std::string json = dump(env, {.style = {.json = true}, .hex = true}).text;
  CHECK(has(json, R"("payload":{"seal":{"segment":0,"synced-to":0}})"));
  CHECK(!has(json, "\"hex\":\"" + secret));
  const std::string text = dump(env, {.hex = true}).text;
  CHECK(has(text, "seal={segment=0 synced-to=88}"));
  CHECK(!has(text, "000000  " + secret));
}

TEST_CASE("dump: a member that writes while its log is read has no damage") {
  FaultEnv env;
  const auto log = Wal::create(env, kDir, {11, 22}).value();
  int reads = 0;
  env.on_call = [&](FaultEnv::Call call, const std::string&) {
    // Each of the first reads finds one more entry and its seal.
    if (call == FaultEnv::Call::kRead && ++reads <= 20) {
      const raft::Entry entry{.term = 1, .index = static_cast<raft::Index>(reads)};
      REQUIRE(log->save({}, std::span(&entry, 1)));
      REQUIRE(log->seal());
    }
    return std::optional<std::errc>();
  };
  CHECK(dump(env).ending != Ending::kDamaged);
  CHECK(reads > 5);
}

TEST_CASE("dump: damaged frames are told from their sound neighbours, and their bytes are kept back") {
  FaultEnv env;
  auto entries = some_entries();
  entries.resize(5);
  make_log(env, entries);
  std::string bytes = env.contents(kFirst);
  const std::size_t at = bytes.find("hunter2");
  bytes[at - 3] = static_cast<char>(bytes[at - 3] ^ 1);
  env.plant(kFirst, bytes);
  const Dumped dumped = dump(env, {.hex = true});
  CHECK(dumped.ending == Ending::kDamaged);
  std::size_t mismatches = 0;
  for (std::size_t p = 0; (p = dumped.text.find("crc-mismatch", p)) != std::string::npos; ++p) ++mismatches;
  CHECK(mismatches == 1);
  CHECK(!has(dumped.text, base::hex(base::BytesView("nter"))));
  CHECK(has(dumped.text, "these bytes are not shown"));
  CHECK(has(dump(env, {.show_damaged = true}).text, "index=5"));
  CHECK(!has(dump(env, {.hex = true, .show_damaged = true}).text, base::hex(base::BytesView("nter"))));
}

TEST_CASE("dump: what a damaged frame says is shown when asked for, unless it might be a request of auth") {
  FaultEnv env;
  auto entries = some_entries();
  make_log(env, entries);
  std::string bytes = env.contents(kFirst);
  const std::size_t at = bytes.find("quote");
  bytes[at] = 'Q';
  env.plant(kFirst, bytes);
  CHECK(!has(dump(env).text, "Quote"));
  CHECK(has(dump(env, {.show_damaged = true}).text, "Quote"));
}
