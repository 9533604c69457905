#include "watch_response.h"

#include <set>

#include <doctest/doctest.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

namespace {

std::string whole(const WatchMessage& message) {
  std::string bytes = message.head;
  for (const net::SharedPiece& piece : message.tail) bytes += piece.view();
  CHECK(bytes.size() == message.size());
  return bytes;
}

base::SharedBytes event_of(const std::string& key, std::size_t value_bytes) {
  mvccpb::Event event;
  event.mutable_kv()->set_key(key);
  event.mutable_kv()->set_value(std::string(value_bytes, 'v'));
  return base::SharedBytes(base::BytesView(event.SerializeAsString()));
}

base::SharedBytes value_of(std::size_t value_bytes) {
  mvccpb::KeyValue kv;
  kv.set_key("before");
  kv.set_value(std::string(value_bytes, 'b'));
  return base::SharedBytes(base::BytesView(kv.SerializeAsString()));
}

}  // namespace

TEST_CASE("watch response: large events are shared, small ones copied, and the message is the same") {
  const std::vector<base::SharedBytes> events = {event_of("a", 10), event_of("b", 100'000), event_of("c", 20), event_of("d", 5'000)};
  const std::vector<base::SharedBytes> previous = {value_of(50'000), {}, {}, value_of(3)};
  std::vector<mvcc::WatchEvent> all;
  for (std::size_t i = 0; i < events.size(); ++i) all.push_back({events[i].view(), previous[i].view(), &events[i], &previous[i]});
  const mvcc::WatchDelivery delivery{.watch_id = 7, .revision = 9, .events = all};

  const WatchMessage message = encode_watch_response(delivery, {});
  etcdserverpb::WatchResponse response;
  REQUIRE(response.ParseFromString(whole(message)));
  CHECK(response.watch_id() == 7);
  REQUIRE(response.events_size() == 4);
  for (int i = 0; i < 4; ++i) {
    const auto at = static_cast<std::size_t>(i);
    mvccpb::Event expected;
    REQUIRE(expected.ParseFromArray(events[at].data(), static_cast<int>(events[at].size())));
    if (!previous[at].empty()) REQUIRE(expected.mutable_prev_kv()->ParseFromArray(previous[at].data(), static_cast<int>(previous[at].size())));
    CHECK(response.events(i).SerializeAsString() == expected.SerializeAsString());
  }
  // Shared bytes are not copied.
  std::size_t shared = 0;
  for (const net::SharedPiece& piece : message.tail)
    for (const auto* owners : {&events, &previous})
      for (const base::SharedBytes& owner : *owners) shared += piece.view().data() == owner.data() ? piece.size() : 0;
  CHECK(shared == events[1].size() + events[3].size() + previous[0].size());

  int pieces = 0;
  int seen = 0;
  encode_watch_fragments(delivery, {}, 60'000, [&](const WatchMessage& fragment) {
    REQUIRE(response.ParseFromString(whole(fragment)));
    seen += response.events_size();
    CHECK(response.fragment() == (seen < 4));
    ++pieces;
  });
  CHECK(seen == 4);
  CHECK(pieces == 3);
}

TEST_CASE("watch response: responses for overlapping ranges share their blocks until they are sent") {
  const base::SharedBytes previous = value_of(500);
  std::vector<base::SharedBytes> events;
  std::vector<mvcc::WatchEvent> all;
  for (int i = 0; i < 10'000; ++i) all.push_back({events.emplace_back(event_of(std::to_string(i), 10)).view(), previous.view()});
  BlockPool pool;
  const auto encode_pooled = [&pool](const mvcc::WatchDelivery& delivery, const std::function<void(WatchMessage)>& send) {
    PooledResponse response(pool);
    for (const mvcc::WatchEvent& event : delivery.events) response.add(event);
    response.finish(delivery, {}, 1 << 20, send);
  };
  std::vector<WatchMessage> unsent;
  std::set<const char*> blocks;
  std::size_t memory = 0;
  for (std::size_t first = 0; first < 10; ++first) {
    const mvcc::WatchDelivery delivery{.watch_id = static_cast<mvcc::WatchId>(first), .events = std::span(all).subspan(first)};
    encode_pooled(delivery, [&](WatchMessage message) { unsent.push_back(std::move(message)); });
    CHECK((whole(unsent.back()) == whole(encode_watch_response(delivery, {}))));
    memory += unsent.back().head.capacity();
    for (const net::SharedPiece& piece : unsent.back().tail) memory += blocks.insert(piece.view().data()).second ? piece.size() : 0;
    pool.sweep();
  }
  CHECK(memory < unsent.front().size() * 3 / 2);

  std::string plain, pooled;
  encode_watch_fragments({.events = all}, {}, 1 << 20, [&](const WatchMessage& fragment) { plain += whole(fragment); });
  encode_pooled({.fragment = true, .events = all}, [&](const WatchMessage& fragment) { pooled += whole(fragment); });
  CHECK((pooled == plain));
  unsent.clear();
  pool.sweep();
  CHECK(pool.empty());
}

}  // namespace etcdpp::server
