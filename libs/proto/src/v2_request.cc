#include <etcdpp/proto/v2_request.h>

#include <algorithm>

#include <etcdpp/proto/wire.h>

namespace etcdpp::proto {

namespace {

/// In a bare v2 request, field 2 is the method. In an InternalRaftRequest, it is a message, which begins with the tag
/// of its ID, and that is not a letter.
bool is_v2_method(base::BytesView text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c >= 'A' && c <= 'Z'; });
}

V2Request::Kind v2_kind_of(const V2Request& request) {
  using enum V2Request::Kind;
  if (request.method == "QGET" || request.method == "SYNC") return kNoChange;
  // The keys of clients are below /1, and their users below /2.
  const bool announces = request.path == "/0/version" ||
                         (request.path.starts_with("/0/members/") && request.path.ends_with("/attributes"));
  return request.method == "PUT" && announces ? kAnnouncement : kWrite;
}

V2Request decode_v2_request(base::BytesView encoded) {
  V2Request request{.encoded = encoded};
  WireReader reader(encoded);
  while (reader.next()) {
    if (reader.number() == 1 && reader.is_varint()) request.id = reader.varint();
    if (!reader.is_bytes()) continue;
    if (reader.number() == 2) request.method = reader.bytes();
    if (reader.number() == 3) request.path = reader.bytes();
    if (reader.number() == 4) request.value = reader.bytes();
  }
  if (!reader.ok()) return {.encoded = encoded};
  request.kind = v2_kind_of(request);
  return request;
}

}  // namespace

std::optional<V2Request> find_v2_request(base::BytesView data) {
  for (WireReader reader(data); reader.next();) {
    if (reader.number() == 2 && reader.is_bytes())
      return decode_v2_request(is_v2_method(reader.bytes()) ? data : reader.bytes());
  }
  return std::nullopt;
}

bool is_v2_probe(const raft::Entry& entry) {
  const auto request = entry.type == raft::EntryType::kNormal ? find_v2_request(entry.data.view()) : std::nullopt;
  return request && request->kind == V2Request::Kind::kNoChange && request->path.empty();
}

}  // namespace etcdpp::proto
