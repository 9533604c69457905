#include "append_stream.h"

#include <algorithm>
#include <string>
#include <utility>

#include <etcdpp/proto/raft_codec.h>
#include <etcdpp/transport/errc.h>

namespace etcdpp::transport {
namespace {

constexpr char kHeartbeatTag = 0;
constexpr char kEntriesTag = 1;
constexpr char kMessageTag = 2;
/// The number of entries is only the peer's claim.
constexpr std::uint64_t kMostReservedEntries = 256;

void append_number(std::uint64_t number, base::Bytes& out) {
  char bytes[8];
  base::put_be64(bytes, number);
  out.append(bytes, sizeof bytes);
}

}  // namespace

void AppendStreamEncoder::encode_heartbeat(EncodedFrames& out) { out.copied().push_back(kHeartbeatTag); }

void AppendStreamEncoder::encode(const raft::Message& message, EncodedFrames& out) {
  const bool continues = message.index == position_.index && message.log_term == position_.term && message.term == position_.term;
  if (!continues) {
    out.copied().push_back(kMessageTag);
    encode_frame(message, out);
    position_.follow(message);
    return;
  }
  out.copied().push_back(kEntriesTag);
  append_number(message.entries.size(), out.copied());
  for (const raft::Entry& entry : message.entries) {
    char head[proto::kMaxEntryHeadSize];
    const std::size_t head_size = proto::encode_entry_head(entry, head);
    append_number(head_size + entry.data.size(), out.copied());
    out.copied().append(head, head_size);
    out.append(entry.data);
  }
  append_number(message.commit, out.copied());
  position_.index += message.entries.size();
}

std::size_t AppendStreamDecoder::expected_size() const {
  switch (expects_) {
    case Expects::kTag: return 1;
    case Expects::kEntryCount:
    case Expects::kEntrySize:
    case Expects::kCommit:
    case Expects::kMessageSize: return 8;
    case Expects::kEntry:
    case Expects::kMessage: return size_;
  }
  return 0;
}

base::Result<> AppendStreamDecoder::feed(base::BytesView bytes, std::vector<raft::Message>& out) {
  reader_.feed(bytes);
  while (const auto item = reader_.take(expected_size())) ETCDPP_TRY(take(*item, out));
  return {};
}

base::Result<> AppendStreamDecoder::take_size(std::uint64_t announced) {
  if (announced > largest_ - received_) return base::Error(Errc::kTooLarge, std::to_string(announced) + " bytes");
  size_ = announced;
  return {};
}

base::Result<> AppendStreamDecoder::take(base::BytesView item, std::vector<raft::Message>& out) {
  switch (expects_) {
    case Expects::kTag:
      received_ = 0;
      if (item[0] == kHeartbeatTag) return {};
      if (item[0] != kEntriesTag && item[0] != kMessageTag) return base::Error(Errc::kMalformed, "unknown item " + base::hex(item));
      expects_ = item[0] == kEntriesTag ? Expects::kEntryCount : Expects::kMessageSize;
      return {};
    case Expects::kEntryCount:
      entries_left_ = base::get_be64(item.data());
      message_ = {};
      message_.type = raft::MessageType::kApp;
      message_.from = remote_;
      message_.to = local_;
      message_.term = message_.log_term = position_.term;
      message_.index = position_.index;
      message_.entries.reserve(std::min(entries_left_, kMostReservedEntries));
      expects_ = entries_left_ == 0 ? Expects::kCommit : Expects::kEntrySize;
      return {};
    case Expects::kEntrySize:
      expects_ = Expects::kEntry;
      return take_size(base::get_be64(item.data()));
    case Expects::kEntry: {
      ETCDPP_ASSIGN(raft::Entry entry, proto::decode_entry(item));
      // An entry takes memory even if it is empty.
      received_ += item.size() + sizeof entry;
      if (received_ > largest_) return base::Error(Errc::kTooLarge, "the entries of one message");
      message_.entries.push_back(std::move(entry));
      ++position_.index;
      expects_ = --entries_left_ == 0 ? Expects::kCommit : Expects::kEntrySize;
      return {};
    }
    case Expects::kCommit:
      message_.commit = base::get_be64(item.data());
      out.push_back(std::exchange(message_, {}));
      expects_ = Expects::kTag;
      return {};
    case Expects::kMessageSize:
      expects_ = Expects::kMessage;
      return take_size(base::get_be64(item.data()));
    case Expects::kMessage: {
      ETCDPP_ASSIGN(raft::Message message, proto::decode_message(item));
      position_.follow(message);
      out.push_back(std::move(message));
      expects_ = Expects::kTag;
      return {};
    }
  }
  return {};
}

}  // namespace etcdpp::transport
