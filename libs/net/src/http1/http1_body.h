#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string_view>

#include "basics/send_queue.h"

namespace etcdpp::net {

/// Finds the body of an HTTP/1.1 message in the bytes of its connection. It keeps nothing, so a body may be of any size.
/// Extensions of chunks and trailers are malformed, because two parsers may read them differently.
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

 private:
  enum class Phase { kLength, kChunkSize, kChunk, kChunkEnd, kTrailer, kRest, kDone };

  /// Reads a character of the lines around chunks: a size, an empty line after a chunk, and one after the last chunk.
  Step read_line(char c);

  Phase phase_ = Phase::kDone;
  std::uint64_t left_ = 0;  // the missing bytes of the body or of the current chunk
  std::uint64_t room_ = 0;  // how large the following chunks may be together
  std::size_t digits_ = 0;  // of the size of the chunk
  bool after_return_ = false;
  std::string_view piece_;
};

// A chunk must not be empty, because an empty one is the last.
void append_chunk(SendQueue& out, std::string_view bytes);
void append_chunk(SendQueue& out, SharedPiece piece);
inline constexpr std::string_view kLastChunk = "0\r\n\r\n";

}  // namespace etcdpp::net
