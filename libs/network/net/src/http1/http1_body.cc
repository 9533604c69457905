#include "http1_body.h"

#include <algorithm>
#include <charconv>

#include "basics/ascii.h"
#include "http1_head.h"

namespace etcdpp::net {
namespace {

/// The largest number of digits in the size of a chunk, with leading zeros.
constexpr std::size_t kMostSizeDigits = 16;
constexpr std::size_t kLongestChunkLine = 4096;
/// The limit for all extensions and trailers of a body.
constexpr std::size_t kMostExtras = 64 * 1024;

/// The line before a chunk.
struct ChunkSize {
  explicit ChunkSize(std::size_t bytes) {
    char* end = std::to_chars(text, text + 2 * sizeof bytes, bytes, 16).ptr;
    *end++ = '\r';
    *end++ = '\n';
    length = static_cast<std::size_t>(end - text);
  }
  std::string_view view() const { return {text, length}; }

  char text[24];
  std::size_t length;
};

}  // namespace

void Http1Body::expect_length(std::uint64_t bytes) {
  left_ = bytes;
  phase_ = bytes == 0 ? Phase::kDone : Phase::kLength;
}

void Http1Body::expect_chunks(std::uint64_t most_bytes) {
  room_ = most_bytes;
  phase_ = Phase::kChunkSize;
}

Http1Body::Step Http1Body::next(std::string_view& bytes) {
  while (phase_ != Phase::kDone) {
    if (bytes.empty()) return Step::kMore;
    if (phase_ == Phase::kRest) {
      piece_ = std::exchange(bytes, {});
      return Step::kPiece;
    }
    if (phase_ == Phase::kLength || phase_ == Phase::kChunk) {
      piece_ = bytes.substr(0, static_cast<std::size_t>(std::min<std::uint64_t>(left_, bytes.size())));
      bytes.remove_prefix(piece_.size());
      left_ -= piece_.size();
      if (left_ == 0) phase_ = phase_ == Phase::kLength ? Phase::kDone : Phase::kChunkEnd;
      return Step::kPiece;
    }
    const std::string_view part = bytes.substr(0, std::min(bytes.find('\n'), bytes.size() - 1) + 1);
    if (line_.size() + part.size() > (phase_ == Phase::kChunkEnd ? 2 : kLongestChunkLine)) return Step::kMalformed;
    line_.append(part);
    bytes.remove_prefix(part.size());
    if (!line_.ends_with('\n')) return Step::kMore;
    if (!line_.ends_with("\r\n")) return Step::kMalformed;
    const Step step = end_line(std::string_view(line_).substr(0, line_.size() - 2));
    if (step != Step::kMore) return step;
    if (extras_ > kMostExtras) return Step::kMalformed;
    line_.clear();
  }
  return Step::kEnd;
}

Http1Body::Step Http1Body::end_line(std::string_view line) {
  if (phase_ == Phase::kChunkSize) return begin_chunk(line);
  if (line.empty()) {
    phase_ = phase_ == Phase::kTrailer ? Phase::kDone : Phase::kChunkSize;
    return Step::kMore;
  }
  extras_ += line.size();
  HttpHeaders dropped;
  return add_field(line, dropped) ? Step::kMore : Step::kMalformed;
}

Http1Body::Step Http1Body::begin_chunk(std::string_view line) {
  std::uint32_t size = 0;
  const auto [end, error] = std::from_chars(line.data(), line.data() + std::min(line.size(), kMostSizeDigits), size, 16);
  const std::string_view rest = line.substr(static_cast<std::size_t>(end - line.data()));
  if (error != std::errc() || !(trimmed(rest).empty() || (rest.starts_with(';') && is_field_value(rest)))) return Step::kMalformed;
  if (size > room_) return Step::kTooLarge;
  if (room_ != kUnlimited) room_ -= size;
  extras_ += rest.size();
  left_ = size;
  phase_ = size == 0 ? Phase::kTrailer : Phase::kChunk;
  return Step::kMore;
}

void append_chunk(SendQueue& out, std::string_view bytes) {
  const ChunkSize size(bytes.size());
  out.reserve(size.length + bytes.size() + 2);
  out.append(size.view());
  out.append(bytes);
  out.append("\r\n");
}

void append_chunk(SendQueue& out, SharedPiece piece) {
  out.append(ChunkSize(piece.size()).view());
  out.append(std::move(piece));
  out.append("\r\n");
}

}  // namespace etcdpp::net
