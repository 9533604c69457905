#include <etcdpp/state/apply/apply_loop.h>

#include <etcdpp/raft/conf_change_codec.h>
#include <etcdpp/state/apply/apply_testing.h>
#include <etcdpp/state/entry/request_codec.h>

#include <support/deep_requests.h>
#include <support/v2_entries.h>

using namespace etcdpp;

namespace {

struct Raft final : server::RaftPort {
  std::vector<raft::ConfChange> changes;
  void conf_change_applied(raft::ConfChange change, std::uint64_t) override { changes.push_back(std::move(change)); }
  void apply_done(std::vector<raft::Message>) override {}
  void answer_later(server::Waiter, base::Result<server::ResponseMessage>) override {}
};

/// An apply loop that gets committed entries from the test.
struct Loop : server::ApplyFixture {
  Raft raft;
  server::NoWaiters waiters;
  std::string failed;
  server::Failure failure{base::null_logger(), [this](const base::Error& error) { failed = error.message(); }};
  server::MemberState member;
  server::ApplyListener listener;
  std::unique_ptr<server::ApplyLoop> loop;

  explicit Loop(std::uint64_t skipped_entry = 0) {
    loop = std::make_unique<server::ApplyLoop>(state(), "3.7.0",
                                               server::ApplyLoop::Ports{.raft = raft,
                                                                        .waiters = waiters,
                                                                        .failure = failure,
                                                                        .member = member,
                                                                        .listener = listener,
                                                                        .wal_directory = "/data/member/wal",
                                                                        .skipped_entry = skipped_entry});
  }
  void apply(std::string_view data, raft::EntryType type = raft::EntryType::kNormal) {
    raft::Message message;
    message.entries.push_back({.type = type, .term = 3, .index = ++index, .data = base::SharedBytes(data)});
    loop->commit(std::move(message));
    while (loop->step()) {
    }
  }
  void put(std::string_view key) {
    etcdserverpb::PutRequest request;
    request.set_key(std::string(key));
    apply(server::encode_request(server::RequestField::kPut, request.SerializeAsString(), {.id = index + 1}).view());
  }
};

}  // namespace

TEST_CASE("apply loop: an entry that cannot be decoded stops the member, and the message says which and what to do") {
  Loop l;
  l.put("a");
  l.apply("\x22\x05garbage");
  CHECK(l.failed.find("entry 2 of term 3, 9 bytes") != std::string::npos);
  CHECK(l.failed.find("`waldump --index 2 /data/member/wal`") != std::string::npos);
  CHECK(l.failed.find("--force-skip-entry=2") != std::string::npos);
  l.put("b");
  CHECK(l.loop->applied_index() == 1);
}

TEST_CASE("apply loop: the operator may leave out one entry that cannot be decoded, and no other") {
  Loop l(2);
  l.put("a");
  l.apply("\x22\x05garbage");
  l.put("b");
  CHECK(l.failed.empty());
  CHECK(l.loop->applied_index() == 3);
  CHECK(l.store->revision() == 3);
  l.apply("\x22\x05garbage");
  CHECK(l.failed.find("entry 4 of term 3") != std::string::npos);

  Loop good(1);
  good.put("a");
  CHECK(good.store->revision() == 2);

  // Raft must also be told about a configuration change that is skipped, so that it accepts the next one.
  Loop change(1);
  change.apply("\xff", raft::EntryType::kConfChange);
  change.apply("\xff", raft::EntryType::kConfChange);
  REQUIRE(change.raft.changes.size() == 1);
  CHECK(change.raft.changes[0].node_id == raft::kNone);
  CHECK(change.failed.find("entry 2 of term 3") != std::string::npos);
}

TEST_CASE("apply loop: the last voter cannot be removed, and the member goes on") {
  Loop l;
  const auto apply = [&l](const raft::ConfChange& change) { l.apply(raft::encode_conf_change(change).view(), raft::EntryType::kConfChange); };
  server::MemberRecord only;
  only.id = 5;
  only.peer_urls = {"http://127.0.0.1:2380"};
  apply({.node_id = 5, .context = server::member_json(only)});
  apply({.type = raft::ConfChangeType::kRemoveNode, .node_id = 5});
  l.put("a");
  CHECK(l.failed.empty());
  REQUIRE(l.raft.changes.size() == 2);
  CHECK(l.raft.changes[1].node_id == raft::kNone);
  CHECK(l.loop->facts()->membership.find(5) != nullptr);
}

TEST_CASE("apply loop: v2 announcements are translated, v2 reads are skipped, and a v2 write stops the member") {
  const auto legacy = [](std::string_view path, std::string_view value = {}) { return test::v2_entry("PUT", path, value); };
  Loop l;
  server::MemberRecord member;
  member.id = 0x5a;
  l.apply(raft::encode_conf_change({.node_id = 0x5a, .context = server::member_json(member)}).view(), raft::EntryType::kConfChange);
  l.apply(legacy("/0/members/5a/attributes", R"({"name":"old","clientURLs":["http://c"]})"));
  l.apply(legacy("/0/members/5a/attributes", "no JSON"));
  l.apply(legacy("/0/version", "3.5.0"));
  l.put("a");
  CHECK(l.failed.empty());
  CHECK(l.loop->applied_index() == 5);
  const auto facts = l.loop->facts();
  CHECK(facts->membership.find(0x5a)->name == "old");
  CHECK(facts->membership.find(0x5a)->client_urls == std::vector<std::string>{"http://c"});
  CHECK(facts->membership.cluster_version() == "3.5.0");
  l.apply(test::v2_entry("QGET", ""));
  l.apply(test::v2_entry("SYNC", ""));
  l.apply(test::v2_entry("QGET", "/1/some-key"));
  CHECK(l.failed.empty());
  CHECK(l.loop->applied_index() == 8);
  CHECK(l.store->revision() == 2);
  l.apply(legacy("/1/app/version", "3.6.0"));
  CHECK(l.failed.find("entry 9 of term 3") != std::string::npos);
}

TEST_CASE("apply loop: an entry that deletes many keys waits for a thread that may take long") {
  using Entries = server::ApplyLoop::Entries;
  Loop l;
  for (int i = 0; i < 1'200; ++i) l.put("key" + std::to_string(i));
  etcdserverpb::DeleteRangeRequest all;
  all.set_key("key");
  all.set_range_end("kez");
  raft::Message message;
  for (const int id : {1, 2})
    message.entries.push_back({.term = 3, .index = l.index + static_cast<std::uint64_t>(id),
                               .data = server::encode_request(server::RequestField::kDeleteRange, all.SerializeAsString(), {.id = 5'000u + static_cast<unsigned>(id)})});
  l.loop->commit(std::move(message));
  l.loop->step(Entries::kShort);
  CHECK(l.loop->long_entry_waits());
  CHECK(l.loop->applied_index() == l.index);
  l.loop->step(Entries::kShort);
  CHECK(l.loop->applied_index() == l.index);
  l.loop->step(Entries::kAll);
  CHECK_FALSE(l.loop->long_entry_waits());
  CHECK(l.loop->applied_index() == l.index + 2);
  CHECK(l.store->revision() == 1'202);
}

TEST_CASE("apply loop: transactions as deep as an etcd may commit them run without exhausting a stack") {
  Loop l;
  l.apply(server::encode_request(server::RequestField::kTxn, test::nested_txns(4'999), {.id = 1}).view());
  CHECK(l.failed.empty());
  CHECK(l.store->revision() == 2);
}

TEST_CASE("apply loop: entries that would take long to apply again are committed at once") {
  Loop l;
  l.put("a");
  CHECK(l.loop->frozen_index() == 0);
  l.loop->post([&](server::ApplyLoop&) { l.clock.advance(std::chrono::milliseconds(300)); });
  l.put("b");
  CHECK(l.loop->frozen_index() == 2);
}
