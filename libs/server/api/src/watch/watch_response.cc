#include "watch_response.h"

#include <numeric>

#include <etcdpp/proto/wire.h>

namespace etcdpp::server {

namespace {

// The tags of WatchResponse and Event. Each is one byte: number << 3 | wire type.
constexpr char kWatchId = '\x10';
constexpr char kCreated = '\x18';
constexpr char kCanceled = '\x20';
constexpr char kCompactRevision = '\x28';
constexpr char kCancelReason = '\x32';
constexpr char kFragment = '\x38';
constexpr char kEvents = '\x5a';
constexpr char kEventPrevKv = '\x1a';

std::size_t event_size(const mvcc::WatchEvent& event) {
  if (event.prev_kv.empty()) return event.encoded.size();
  return event.encoded.size() + 1 + proto::varint_size(event.prev_kv.size()) + event.prev_kv.size();
}

/// The largest size of the response without events, header and reason.
constexpr std::size_t kHeadBytes = 32;

void append_head(const mvcc::WatchDelivery& d, std::string_view header, std::string& out) {
  out += header;
  if (d.watch_id != 0) {
    out += kWatchId;
    proto::append_varint(static_cast<std::uint64_t>(d.watch_id), out);
  }
  if (d.created) out.append({kCreated, '\x01'});
  if (d.canceled) out.append({kCanceled, '\x01'});
  if (d.compact_revision != 0) {
    out += kCompactRevision;
    proto::append_varint(static_cast<std::uint64_t>(d.compact_revision), out);
  }
  if (!d.cancel_reason.empty()) {
    out += kCancelReason;
    proto::append_varint(d.cancel_reason.size(), out);
    out += d.cancel_reason;
  }
}

/// Builds a message from bytes that it copies, and bytes that it shares.
class MessageBuilder {
 public:
  /// Append the bytes to copy here. The reference is valid until share().
  std::string& text() { return message_.tail.empty() ? message_.head : between_; }
  void share(const base::SharedBytes& owner, base::BytesView bytes) {
    end_text();
    message_.tail.emplace_back(owner, bytes);
  }
  WatchMessage take() {
    end_text();
    return std::move(message_);
  }

 private:
  void end_text() {
    if (between_.empty()) return;
    message_.tail.emplace_back(base::SharedBytes(base::BytesView(between_)));
    between_.clear();
  }

  WatchMessage message_;
  std::string between_;  // the copied bytes after the last shared piece
};

/// Pieces below this size are cheaper to copy than to share.
constexpr std::size_t kWorthSharing = 4096;

void append_bytes(base::BytesView bytes, const base::SharedBytes* owner, MessageBuilder& out) {
  if (owner != nullptr && bytes.size() >= kWorthSharing) out.share(*owner, bytes);
  else out.text() += bytes;
}

void append_event(const mvcc::WatchEvent& event, MessageBuilder& out) {
  out.text() += kEvents;
  proto::append_varint(event_size(event), out.text());
  append_bytes(event.encoded, event.encoded_owner, out);
  if (event.prev_kv.empty()) return;
  out.text() += kEventPrevKv;
  proto::append_varint(event.prev_kv.size(), out.text());
  append_bytes(event.prev_kv, event.prev_kv_owner, out);
}

/// The largest number of bytes of the event that are copied.
std::size_t copied_size(const mvcc::WatchEvent& event) {
  constexpr std::size_t kMostFraming = 16;
  return kMostFraming + (event.encoded.size() < kWorthSharing ? event.encoded.size() : 0) +
         (event.prev_kv.size() < kWorthSharing ? event.prev_kv.size() : 0);
}

std::size_t element_size(const mvcc::WatchEvent& event) {
  const std::size_t size = event_size(event);
  return 1 + proto::varint_size(size) + size;
}

}  // namespace

std::size_t WatchMessage::size() const {
  std::size_t size = head.size();
  for (const net::SharedPiece& piece : tail) size += piece.size();
  return size;
}

WatchMessage encode_watch_response(const mvcc::WatchDelivery& delivery, std::string_view header) {
  std::size_t total = header.size() + kHeadBytes + delivery.cancel_reason.size();
  for (const mvcc::WatchEvent& event : delivery.events) total += copied_size(event);
  MessageBuilder out;
  out.text().reserve(total);
  append_head(delivery, header, out.text());
  for (const mvcc::WatchEvent& event : delivery.events) append_event(event, out);
  return out.take();
}

void encode_watch_fragments(const mvcc::WatchDelivery& delivery, std::string_view header, std::size_t fragment_limit,
                            const std::function<void(WatchMessage)>& send) {
  std::string head;
  append_head(delivery, header, head);
  std::vector<std::size_t> sizes;
  for (const mvcc::WatchEvent& event : delivery.events) sizes.push_back(element_size(event));
  std::size_t begin = 0;
  for (const std::size_t end : mvcc::fragment_ends(sizes, head.size(), fragment_limit)) {
    MessageBuilder out;
    out.text() += head;
    if (end != delivery.events.size()) out.text().append({kFragment, '\x01'});
    for (; begin < end; ++begin) append_event(delivery.events[begin], out);
    send(out.take());
  }
}

void PooledResponse::add(const mvcc::WatchEvent& event) {
  constexpr std::size_t kMeanBlockBytes = 16 << 10;
  MessageBuilder out;
  out.text().swap(open_block_);
  // An event without its owners is always copied.
  append_event({event.encoded, event.prev_kv}, out);
  out.text().swap(open_block_);
  event_bytes_.push_back(element_size(event));
  if (std::hash<base::BytesView>()(event.encoded) % kMeanBlockBytes < event_bytes_.back()) end_block();
}

void PooledResponse::end_block() {
  if (!open_block_.empty()) blocks_.push_back(pool_.block(open_block_));
  open_block_.clear();
}

void PooledResponse::finish(const mvcc::WatchDelivery& head, std::string_view header, std::size_t fragment_limit,
                            const std::function<void(WatchMessage)>& send) {
  end_block();
  std::string fixed;
  append_head(head, header, fixed);
  const auto ends = head.fragment ? mvcc::fragment_ends(event_bytes_, fixed.size(), fragment_limit) : std::vector{event_bytes_.size()};
  std::size_t begin = 0, block = 0, offset = 0;
  for (const std::size_t end : ends) {
    WatchMessage message{fixed, {}};
    if (end != event_bytes_.size()) message.head.append({kFragment, '\x01'});
    for (std::size_t left = std::reduce(event_bytes_.data() + begin, event_bytes_.data() + end); left > 0;) {
      const base::BytesView piece = blocks_[block].view().substr(offset, left);
      message.tail.emplace_back(blocks_[block], piece);
      left -= piece.size();
      offset = (offset + piece.size()) % blocks_[block].size();
      if (offset == 0) ++block;
    }
    begin = end;
    send(std::move(message));
  }
}

}  // namespace etcdpp::server
