#include <etcdpp/wal/seal.h>

#include <algorithm>
#include <cstring>

#include <etcdpp/base/crc32c.h>

#include "log_bugs.h"

namespace etcdpp::wal {

namespace {

constexpr std::size_t kCheckedSealBytes = 16;
/// What a crc record has before its data: three tags, the type, the length, and a checksum of 1 to 5 bytes.
constexpr std::size_t kShortestSealHead = 6;
constexpr std::size_t kLongestSealHead = 10;
/// A segment begins with a seal, the metadata, a hard state or marker, and the seal of its first sync.
constexpr int kFramesToSecondSeal = 4;
constexpr std::size_t kSearchPiece = std::size_t{256} * 1024;

std::optional<Seal> decode_seal(base::BytesView data) {
  if (data.size() != kSealSize) return {};
  std::uint32_t check = 0;
  std::memcpy(&check, data.data() + kCheckedSealBytes, sizeof check);
  if (check != base::crc32c(0, data.substr(0, kCheckedSealBytes))) return {};
  const std::uint64_t place = base::get_le64(data.data() + 8);
  return Seal{base::get_le64(data.data()), static_cast<std::uint32_t>(place), static_cast<std::uint32_t>(place >> 32)};
}

base::Result<base::BytesView> read_into(base::Bytes& buffer, const SegmentBytes& segment, std::uint64_t offset) {
  if (offset >= segment.size) return base::BytesView();
  ETCDPP_ASSIGN(const std::size_t got, segment.read_at(offset, buffer.data(), buffer.size()));
  return base::BytesView(buffer).substr(0, got);
}

/// One of the two seals at the beginning of a segment, which tell its secret. Their own length words may be damaged.
/// The search stops at `end`: later bytes could be a client's value that looks like a seal.
base::Result<std::optional<Seal>> first_seal(const SegmentBytes& segment, std::uint64_t end) {
  base::Bytes buffer(kLengthWordSize + kLongestSealHead + kSealSize, '\0');
  std::uint64_t offset = 0;
  for (int frames = 0; frames < kFramesToSecondSeal && offset <= end; ++frames) {
    ETCDPP_ASSIGN(const base::BytesView frame, read_into(buffer, segment, offset));
    if (frame.size() < kLengthWordSize) break;
    for (std::size_t head = kShortestSealHead; head <= kLongestSealHead; ++head) {
      const auto record = decode_record(frame.substr(kLengthWordSize, head + kSealSize));
      if (const auto seal = record ? seal_in(*record, offset) : std::nullopt) return seal;
    }
    const auto [length, padding] = decode_length_word(base::get_le64(frame.data()));
    offset += kLengthWordSize + length + padding;
  }
  return std::optional<Seal>();
}

/// The position after which the file has only a hole. Preallocated space is a hole until it is in the page cache. A
/// reader that skipped holes as it goes would therefore follow the kernel's readahead to the end of the file.
base::Result<std::uint64_t> end_of_data(const SegmentBytes& segment, std::uint64_t from) {
  std::uint64_t hole = segment.size;
  while (from + kSectorSize < hole) {
    const std::uint64_t middle = from + (hole - from) / 2;
    ETCDPP_ASSIGN(const std::uint64_t data, segment.next_data(middle));
    if (data < segment.size)
      from = middle;
    else
      hole = middle;
  }
  return hole;
}

/// Calls `visit` with the bytes from `from` on, in pieces that overlap so that each seal is whole in one of them.
base::Result<> visit_pieces(const SegmentBytes& segment, std::uint64_t from,
                            const std::function<void(std::uint64_t offset, base::BytesView piece)>& visit) {
  ETCDPP_ASSIGN(const std::uint64_t until, end_of_data(segment, from));
  if (from >= until) return {};
  const std::size_t step = std::min<std::uint64_t>(until - from, kSearchPiece);
  base::Bytes buffer(step + kSealSize, '\0');
  for (std::uint64_t offset = from; offset < until; offset += step) {
    ETCDPP_ASSIGN(offset, segment.next_data(offset));
    ETCDPP_ASSIGN(const base::BytesView piece, read_into(buffer, segment, offset));
    visit(offset, piece);
  }
  return {};
}

/// The position of the frame of the last seal from `from` on, or 0. The rest of that frame may be damaged.
base::Result<std::uint64_t> last_seal(const SegmentBytes& segment, const Seal& first, std::uint64_t from) {
  const base::Bytes secret = encode_seal(first).substr(0, sizeof first.secret);
  std::uint64_t last = 0;
  ETCDPP_TRY(visit_pieces(segment, from, [&](std::uint64_t offset, base::BytesView piece) {
    for (std::size_t at = piece.find(secret); at != base::BytesView::npos; at = piece.find(secret, at + 1)) {
      const auto seal = decode_seal(piece.substr(at, kSealSize));
      if (!seal || seal->sequence != first.sequence) continue;
      const auto into_frame = static_cast<std::uint32_t>(offset + at - seal->offset);
      if (into_frame <= kLengthWordSize + kLongestSealHead && into_frame <= offset + at)
        last = offset + at - into_frame;
      else if (has_bug(KnownBug::kSealInValue))
        last = offset + at;
    }
  }));
  return last;
}

/// Whether a segment without a valid first frame has more than an interrupted copy leaves: the beginning of that frame.
base::Result<bool> has_lost_its_beginning(const SegmentBytes& segment) {
  base::Bytes buffer(kLengthWordSize, '\0');
  ETCDPP_ASSIGN(const base::BytesView word, read_into(buffer, segment, 0));
  const auto has_data = [](base::BytesView bytes) { return bytes.find_first_not_of('\0') != base::BytesView::npos; };
  bool found = false;
  ETCDPP_TRY(visit_pieces(segment, has_data(word) ? kSectorSize : 0,
                          [&](std::uint64_t /*offset*/, base::BytesView piece) { found = found || has_data(piece); }));
  return found;
}

}  // namespace

base::Bytes encode_seal(const Seal& seal) {
  base::Bytes data(kSealSize, '\0');
  base::put_le64(data.data(), seal.secret);
  base::put_le64(data.data() + 8, seal.sequence | std::uint64_t{seal.offset} << 32);
  const std::uint32_t check = base::crc32c(0, base::BytesView(data).substr(0, kCheckedSealBytes));
  std::memcpy(data.data() + kCheckedSealBytes, &check, sizeof check);
  return data;
}

std::optional<Seal> seal_in(const Record& record, std::uint64_t offset) {
  if (record.type != static_cast<std::int64_t>(RecordType::kCrc)) return {};
  const auto seal = decode_seal(record.data);
  if (!seal || seal->offset != static_cast<std::uint32_t>(offset)) return {};
  return seal;
}

base::Result<std::optional<Damage>> find_damage(const SegmentBytes& segment, std::uint64_t end) {
  ETCDPP_ASSIGN(const std::optional<Seal> first, first_seal(segment, end));
  if (first) {
    ETCDPP_ASSIGN(const std::uint64_t seal, last_seal(segment, *first, end));
    if (seal > end)
      return std::optional(
          Damage{seal, "a seal proves that the segment was synced up to byte " + std::to_string(seal)});
  }
  if (end == 0) {
    ETCDPP_ASSIGN(const bool lost, has_lost_its_beginning(segment));
    if (lost) return std::optional(Damage{kLengthWordSize, "the segment has data, but does not begin with a record"});
  }
  return std::optional<Damage>();
}

}  // namespace etcdpp::wal
