#include <etcdpp/state/entry/entry_decoder.h>

#include <array>
#include <cstddef>
#include <limits>

#include <google/protobuf/arena.h>

#include <etcdpp/proto/foreign_message.h>
#include <etcdpp/state/entry/request_codec.h>
#include <etcdpp/state/errc.h>

#include "deep_stack.h"
#include "legacy_request.h"

namespace etcdpp::server {

using etcdserverpb::InternalRaftRequest;

namespace {

/// The messages of a usual request fit into this much of the stack, which is in the processor's cache.
constexpr std::size_t kFirstArenaBlock = 4096;

base::Result<> decode_v2(const proto::V2Request& request, const EntryDecoder::Use& use) {
  if (request.kind == proto::V2Request::Kind::kWrite) return base::Error(Errc::kMalformedEntry, "it is a write of the v2 API");
  if (request.kind == proto::V2Request::Kind::kNoChange) return {};
  if (const auto translated = translate_announcement(request)) use(*translated);
  return {};
}

}  // namespace

base::Result<> EntryDecoder::decode(base::BytesView data, const Use& use) {
  if (const auto v2 = proto::find_v2_request(data)) return decode_v2(*v2, use);
  alignas(std::max_align_t) std::array<char, kFirstArenaBlock> block;
  google::protobuf::Arena arena(block.data(), block.size());
  auto& request = *InternalRaftRequest::default_instance().New(&arena);
  // The limits of the parser are stricter than etcd's. So data that it accepts is valid, and other data is checked in
  // detail.
  const bool usual = data.size() <= std::numeric_limits<int>::max() && request.ParseFromArray(data.data(), static_cast<int>(data.size()));
  if (!usual) return decode_unusual(data, use);
  use(request);
  return {};
}

base::Result<> EntryDecoder::decode_unusual(base::BytesView data, const Use& use) {
  const proto::ForeignMessage message(proto::MessageShape::of<InternalRaftRequest>(), data);
  if (!message.well_formed()) return base::Error(Errc::kMalformedEntry, "its data is not a request of etcd");
  bool parsed = false;
  const auto parse_and_use = [&] {
    const auto request = std::make_unique<InternalRaftRequest>();
    parsed = message.parse_into(*request);
    if (parsed) use(*request);
  };
  if (message.depth() <= kMaxRequestDepth + 1) {
    parse_and_use();
  } else {
    ETCDPP_TRY(run_on_deep_stack(parse_and_use));
  }
  if (!parsed) return base::Error(Errc::kMalformedEntry, "it contains a text that is not valid UTF-8");
  return {};
}

}  // namespace etcdpp::server
