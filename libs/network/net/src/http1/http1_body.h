#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "basics/send_queue.h"

namespace etcdpp::net {

/// Finds the body of an HTTP/1.1 message in the bytes of its connection. It keeps none of it, so a body may be of any
/// size. Extensions of chunks and trailers are dropped. Their lines must end in CR LF, and have no control characters.
class Http1Body {
 public:
  enum class Step {
    kMore,       // all bytes are used
    kPiece,      // piece() has the next bytes of the body
    kEnd,        // the body is complete
    kMalformed,
    kTooLarge,
  };
  static constexpr std::uint64_t kUnlimited = std::numeric_limits<std::uint64_t>::max();

  // Before one of these functions is called, the body is empty.
  void expect_length(std::uint64_t bytes);
  void expect_chunks(std::uint64_t most_bytes);
  /// The body ends with the connection.
  void expect_rest() { phase_ = Phase::kRest; }

  /// Removes what it uses from the beginning of `bytes`.
  Step next(std::string_view& bytes);
  /// A part of the bytes that next() has removed.
  std::string_view piece() const { return piece_; }
  bool ends_with_connection() const { return phase_ == Phase::kRest; }
  /// Whether there were extensions, blanks after a size, or trailers.
  bool has_extras() const { return extras_ > 0; }

 private:
  enum class Phase { kLength, kChunkSize, kChunk, kChunkEnd, kTrailer, kRest, kDone };

  /// Takes one of the lines around chunks, without its end: a size, the empty line after a chunk, or a trailer.
  Step end_line(std::string_view line);
  Step begin_chunk(std::string_view line);

  Phase phase_ = Phase::kDone;
  std::uint64_t left_ = 0;  // the missing bytes of the body or of the current chunk
  std::uint64_t room_ = 0;  // how large the following chunks may be together
  std::size_t extras_ = 0;  // in bytes
  std::string line_;        // as far as it has arrived
  std::string_view piece_;
};

// A chunk must not be empty, because an empty one is the last.
void append_chunk(SendQueue& out, std::string_view bytes);
void append_chunk(SendQueue& out, SharedPiece piece);
inline constexpr std::string_view kLastChunk = "0\r\n\r\n";

}  // namespace etcdpp::net
