// Decodes arbitrary bytes as raft messages, as they may come from a peer, a log or a snapshot file. They are decoded or
// refused. A decoded message does not change when it is encoded and decoded again.

#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include <etcdpp/proto/canonical_encoding.h>
#include <etcdpp/proto/foreign_message.h>
#include <etcdpp/proto/raft_codec.h>
#include <etcdpp/raft/conf_change_codec.h>

#include <etcdserverpb/raft_internal.pb.h>

using namespace etcdpp;

namespace {

void require(bool holds) {
  if (!holds) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (auto message = proto::decode_message(bytes)) {
    const std::string encoded = proto::encode_message(*message);
    require(encoded.size() == proto::message_size(*message));
    auto again = proto::decode_message(encoded);
    require(again.has_value() && proto::encode_message(*again) == encoded);
  }
  if (auto entry = proto::decode_entry(bytes)) {
    std::string encoded;
    proto::append_entry(*entry, encoded);
    require(encoded.size() == proto::entry_size(*entry) && proto::decode_entry(encoded).has_value());
    (void)raft::decode_conf_change(*entry);
  }
  if (auto snapshot = proto::decode_snapshot(bytes)) require(proto::decode_snapshot(proto::encode_snapshot(*snapshot)).has_value());
  if (auto state = proto::decode_conf_state(bytes)) require(proto::decode_conf_state(proto::encode_conf_state(*state)).has_value());
  (void)proto::decode_hard_state(bytes);
  (void)raft::decode_conf_change(bytes);
  (void)raft::decode_conf_change_v2(bytes);
  // An entry's request: whatever it is read as can be written, and is read again as the same.
  etcdserverpb::InternalRaftRequest request;
  const auto& shape = proto::MessageShape::of<etcdserverpb::InternalRaftRequest>();
  base::Bytes storage;
  const auto canonical = proto::canonical_encoding(*etcdserverpb::InternalRaftRequest::descriptor(), bytes, storage);
  if (proto::ForeignMessage(shape, bytes).parse_into(request)) {
    const std::string encoded = request.SerializeAsString();
    etcdserverpb::InternalRaftRequest again;
    require(proto::ForeignMessage(shape, encoded).parse_into(again) && again.SerializeAsString() == encoded);
    request.DiscardUnknownFields();
    require(canonical.has_value() && *canonical == request.SerializeAsString());
  }
  return 0;
}
