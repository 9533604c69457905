#include "event_batch.h"

#include <algorithm>

#include <etcdpp/proto/wire.h>

namespace etcdpp::proxy {

EventBatch::EventBatch(etcdserverpb::WatchResponse& response, const KeyNamespace& keys) : offsets_{0} {
  for (mvccpb::Event& event : *response.mutable_events()) {
    keys.leave(*event.mutable_kv()->mutable_key());
    if (event.has_prev_kv()) keys.leave(*event.mutable_prev_kv()->mutable_key());
    const std::size_t length = event.ByteSizeLong();
    revisions_.push_back(event.kv().mod_revision());
    offsets_.push_back(offsets_.back() + 1 + proto::varint_size(length) + length);
  }
  bytes_ = base::SharedBytes(offsets_.back());
  char* out = bytes_.mutable_data();
  for (const mvccpb::Event& event : response.events()) {
    const auto length = static_cast<std::size_t>(event.GetCachedSize());
    out = proto::put_length_field(out, etcdserverpb::WatchResponse::kEventsFieldNumber, length);
    event.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(out));
    out += length;
  }
  response.clear_events();
}

std::size_t EventBatch::first_from(std::int64_t revision) const {
  return static_cast<std::size_t>(std::ranges::lower_bound(revisions_, revision) - revisions_.begin());
}

std::size_t EventBatch::fragment_end(std::size_t first, std::size_t room) const {
  std::size_t end = first + 1;
  while (end < size() && offsets_[end + 1] - offsets_[first] < room) ++end;
  return end;
}

net::SharedPiece EventBatch::fields(std::size_t first, std::size_t end) const {
  return {bytes_, bytes_.view().substr(offsets_[first], offsets_[end] - offsets_[first])};
}

}  // namespace etcdpp::proxy
