#include "chunk.h"

#include <string>
#include <utility>

#include <etcdpp/base/text.h>
#include <etcdpp/packing/errc.h>
#include <etcdpp/proto/raft_codec.h>
#include <etcdpp/proto/wire.h>
#include <etcdpp/wal/errc.h>

namespace etcdpp::archive {
namespace {

constexpr std::size_t kGatheredBytes = 256U << 10;

}  // namespace

EntryHead head_of(base::BytesView entry) {
  EntryHead head;
  bool is_normal = true;
  for (proto::WireReader field(entry); field.next();) {
    if (field.number() == 1 && field.is_varint()) is_normal = field.varint() == 0;
    if (field.number() == 2 && field.is_varint()) head.term = field.varint();
    if (field.number() == 3 && field.is_varint()) head.index = field.varint();
    if (field.number() == 4 && field.is_bytes()) head.data = field.bytes();
  }
  if (!is_normal) head.data = {};
  return head;
}

std::uint64_t EntryHead::request() const {
  constexpr std::uint32_t kHeader = 100;
  for (proto::WireReader outer(data); outer.next();) {
    if (outer.number() != kHeader || !outer.is_bytes()) continue;
    for (proto::WireReader inner(outer.bytes()); inner.next();)
      if (inner.number() == 1 && inner.is_varint()) return inner.varint();
  }
  return 0;
}

ChunkWriter::ChunkWriter(packing::Sink& sink, const wal::Metadata& owner, const std::vector<wal::Moment>& moments)
    : sink_(sink) {
  encoder_.append(wal::RecordType::kCrc, {}, frames_);
  encoder_.append(wal::RecordType::kMetadata, wal::encode_metadata(owner), frames_);
  std::string lines;
  for (const wal::Moment& moment : moments) lines += wal::moment_line(moment);
  encoder_.append(wal::RecordType::kCrc, lines, frames_);
}

base::Result<> ChunkWriter::add(base::BytesView entry) {
  const EntryHead head = head_of(entry);
  // A reader of logs begins at a marker.
  if (state_.commit == 0)
    encoder_.append(wal::RecordType::kSnapshot, wal::encode_marker({head.index - 1, 0, {}}), frames_);
  state_.term = head.term;
  state_.commit = head.index;
  encoder_.append(wal::RecordType::kEntry, entry, frames_);
  if (frames_.size() < kGatheredBytes) return {};
  ETCDPP_TRY(sink_.write(frames_));
  frames_.clear();
  return {};
}

base::Result<> ChunkWriter::finish() {
  char state[proto::kMaxHardStateSize];
  encoder_.append(wal::RecordType::kState, {state, proto::encode_hard_state(state_, state)}, frames_);
  ETCDPP_TRY(sink_.write(frames_));
  return sink_.finish();
}

base::Result<std::vector<wal::Moment>> read_chunk(std::unique_ptr<base::File> file, const Item& item,
                                                  const ChunkVisitor& visit) {
  const base::Error other(packing::Errc::kDamaged, "it does not have the entries that its name says");
  std::vector<wal::Moment> moments;
  std::uint64_t last = item.after;
  for (wal::SegmentReader reader(std::move(file), {});;) {
    const auto next = reader.next();
    if (!next && next.error().code.category() != make_error_code(wal::Errc::kBadRecord).category()) return next.error();
    if (!next) return base::Error(packing::Errc::kDamaged, "it is not a whole piece of a log");
    if (!*next) break;
    const wal::Record& record = **next;
    if (is_of_type(record, wal::RecordType::kCrc)) {
      for (base::BytesView lines = record.data; !lines.empty();)
        if (const auto moment = wal::parse_moment_line(base::take_until(lines, '\n'))) moments.push_back(*moment);
    } else if (is_of_type(record, wal::RecordType::kEntry)) {
      const EntryHead head = head_of(record.data);
      if (last == item.end.index || head.index != last + 1) return other;
      last = head.index;
      if (last == item.end.index && (head.term != item.term || head.request() != item.request)) return other;
      ETCDPP_TRY(visit(head, record.data));
    }
  }
  if (last != item.end.index || moments.empty() || moments.back() != item.end) return other;
  return moments;
}

}  // namespace etcdpp::archive
