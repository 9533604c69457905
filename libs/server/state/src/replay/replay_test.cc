#include <etcdpp/state/replay/replay.h>

#include <stdlib.h>

#include <filesystem>
#include <map>

#include <doctest/doctest.h>

#include <etcdpp/exchange/import.h>
#include <etcdpp/mvcc/key_value.h>
#include <etcdpp/mvcc/revision.h>
#include <etcdpp/state/entry/request_codec.h>

#include <etcdserverpb/raft_internal.pb.h>
#include <etcdserverpb/rpc.pb.h>

using namespace etcdpp;

namespace {

struct ReplayPlace {
  std::string path = (std::filesystem::temp_directory_path() / "etcdpp-replay-XXXXXX").string();
  ReplayPlace() { REQUIRE(::mkdtemp(path.data()) != nullptr); }
  ~ReplayPlace() { std::filesystem::remove_all(path); }
};

raft::Entry request_entry(raft::Index index, server::RequestField field, const google::protobuf::MessageLite& request) {
  return {raft::EntryType::kNormal, 1, index, server::encode_request(field, request.SerializeAsString(), {.id = index})};
}

raft::Entry put_entry(raft::Index index, const std::string& key, const std::string& value) {
  etcdserverpb::PutRequest request;
  request.set_key(key);
  request.set_value(value);
  return request_entry(index, server::RequestField::kPut, request);
}

raft::Entry delete_entry(raft::Index index, const std::string& key) {
  etcdserverpb::DeleteRangeRequest request;
  request.set_key(key);
  return request_entry(index, server::RequestField::kDeleteRange, request);
}

std::unique_ptr<server::Replay> open_replay(const ReplayPlace& place, const std::string& name, const std::string& database = "") {
  static const base::SystemClock clock;
  auto replay = server::Replay::open({.env = base::posix_env(), .clock = clock, .directory = place.path + "/" + name, .database = database});
  REQUIRE_MESSAGE(replay, replay.error().message());
  return *std::move(replay);
}

/// The keys and values that exist at the end of a saved state.
std::map<std::string, std::string> keys_in(const std::string& path) {
  std::map<std::string, std::string> keys;
  const auto import = exchange::Import::open(base::posix_env(), path);
  REQUIRE(import);
  REQUIRE((*import)->copy_to([&keys](backend::Bucket bucket, base::BytesView key, base::BytesView value) -> base::Result<> {
    if (bucket != backend::Bucket::kKey) return {};
    const auto row = mvcc::decode_row_key(key);
    const auto kv = mvcc::decode_key_value(value);
    REQUIRE((row && kv));
    if (row->tombstone) keys.erase(std::string(kv->key));
    else keys[std::string(kv->key)] = kv->value;
    return {};
  }));
  return keys;
}

}  // namespace

TEST_CASE("replay: a state can be saved between two entries, and is continued from there") {
  const ReplayPlace place;
  const auto replay = open_replay(place, "first");
  REQUIRE(replay->apply(put_entry(1, "a", "1")));
  REQUIRE(replay->apply(put_entry(2, "b", "1")));
  REQUIRE(replay->apply(delete_entry(3, "absent")));
  CHECK(replay->index() == 3);
  CHECK(replay->revision() == 3);
  REQUIRE(replay->save(place.path + "/three.db"));
  REQUIRE(replay->apply(delete_entry(4, "a")));
  CHECK(replay->revision() == 4);
  REQUIRE(replay->save(place.path + "/four.db"));
  CHECK(keys_in(place.path + "/three.db") == std::map<std::string, std::string>{{"a", "1"}, {"b", "1"}});
  CHECK(keys_in(place.path + "/four.db") == std::map<std::string, std::string>{{"b", "1"}});

  const auto second = open_replay(place, "second", place.path + "/three.db");
  CHECK(second->index() == 3);
  CHECK(second->revision() == 3);
  REQUIRE(second->apply(put_entry(2, "b", "left out, because the database has this entry")));
  REQUIRE(second->apply(put_entry(4, "c", "3")));
  REQUIRE(second->save(place.path + "/other.db"));
  CHECK(keys_in(place.path + "/other.db") == std::map<std::string, std::string>{{"a", "1"}, {"b", "1"}, {"c", "3"}});
}

TEST_CASE("replay: a write that authentication refused stays out, also after a saved state") {
  const ReplayPlace place;
  const auto replay = open_replay(place, "users");
  etcdserverpb::InternalRaftRequest add, grant, enable, permitted;
  add.mutable_auth_user_add()->set_name("root");
  grant.mutable_auth_user_grant_role()->set_user("root");
  grant.mutable_auth_user_grant_role()->set_role("root");
  enable.mutable_auth_enable();
  permitted.mutable_put()->set_key("permitted");
  permitted.mutable_header()->set_username("root");
  permitted.mutable_header()->set_auth_revision(3);
  raft::Index index = 0;
  for (const auto* request : {&add, &grant, &enable, &permitted})
    REQUIRE(replay->apply({raft::EntryType::kNormal, 1, ++index, base::SharedBytes(request->SerializeAsString())}));
  REQUIRE(replay->save(place.path + "/users.db"));
  const auto later = open_replay(place, "later", place.path + "/users.db");
  REQUIRE(later->apply(put_entry(++index, "refused", "")));
  CHECK(later->revision() == 2);
}

TEST_CASE("replay: it stops at a request that this release does not know") {
  const ReplayPlace place;
  const auto replay = open_replay(place, "unknown");
  CHECK(!replay->apply({raft::EntryType::kNormal, 1, 1, base::SharedBytes(std::string("\x08\x01\xf2\x01\x00", 5))}));
}

TEST_CASE("replay: many entries pass, although the database commits meanwhile") {
  const ReplayPlace place;
  const auto replay = open_replay(place, "many");
  constexpr raft::Index kMany = 40'000;
  for (raft::Index i = 1; i <= kMany; ++i) REQUIRE(replay->apply(put_entry(i, "key" + std::to_string(i % 100), std::string(200, 'v'))));
  CHECK(replay->revision() == kMany + 1);
  REQUIRE(replay->save(place.path + "/many.db"));
  CHECK(keys_in(place.path + "/many.db").size() == 100);
}

TEST_CASE("replay: a missing entry, and one that cannot be decoded, are named") {
  const ReplayPlace place;
  const auto gap = open_replay(place, "gap");
  REQUIRE(gap->apply(put_entry(1, "a", "1")));
  const auto missing = gap->apply(put_entry(3, "c", "1"));
  REQUIRE(!missing);
  CHECK(missing.error().message().find("entry 3") != std::string::npos);
  const auto broken = open_replay(place, "broken");
  const auto refused = broken->apply({raft::EntryType::kNormal, 1, 1, base::SharedBytes("\x22\x05garbage")});
  REQUIRE(!refused);
  CHECK(refused.error().message().find("waldump --index 1") != std::string::npos);
}
