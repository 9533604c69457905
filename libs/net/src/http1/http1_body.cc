#include "http1_body.h"

#include <algorithm>
#include <charconv>

#include "basics/ascii.h"

namespace etcdpp::net {
namespace {

/// The largest number of digits in the size of a chunk. No sender needs more.
constexpr std::size_t kMostSizeDigits = 8;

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
    const Step step = read_line(bytes.front());
    if (step != Step::kMore) return step;
    bytes.remove_prefix(1);
  }
  return Step::kEnd;
}

Http1Body::Step Http1Body::read_line(char c) {
  if (const int digit = hex_digit(c); digit >= 0 && phase_ == Phase::kChunkSize && !after_return_) {
    if (++digits_ > kMostSizeDigits) return Step::kMalformed;
    left_ = left_ * 16 + static_cast<std::uint64_t>(digit);
    return Step::kMore;
  }
  if (c == '\r' && !after_return_ && (phase_ != Phase::kChunkSize || digits_ > 0)) {
    after_return_ = true;
    return Step::kMore;
  }
  if (c != '\n' || !std::exchange(after_return_, false)) return Step::kMalformed;
  if (phase_ == Phase::kChunkSize) {
    if (left_ > room_) return Step::kTooLarge;
    if (room_ != kUnlimited) room_ -= left_;
    digits_ = 0;
    phase_ = left_ == 0 ? Phase::kTrailer : Phase::kChunk;
  } else {
    phase_ = phase_ == Phase::kTrailer ? Phase::kDone : Phase::kChunkSize;
  }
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
