#pragma once

#include <cstdint>

namespace etcdpp::inspect::database {

/// The space that some keys take in a database, as `mvccdump stats` counts it. The size of a row includes its row key.
struct Usage {
  std::uint64_t live_keys = 0;
  std::uint64_t deleted_keys = 0;
  std::uint64_t revisions = 0;
  std::uint64_t bytes = 0;
  /// The rows that a compaction at the newest revision would keep.
  std::uint64_t live_bytes = 0;

  /// The usage of one key, from the number and the size of all its rows, and from its newest row.
  static Usage of_key(std::uint64_t rows, std::uint64_t row_bytes, std::uint64_t newest_bytes, bool deleted) {
    return deleted ? Usage{0, 1, rows, row_bytes, 0} : Usage{1, 0, rows, row_bytes, newest_bytes};
  }

  Usage& operator+=(const Usage& other) {
    live_keys += other.live_keys;
    deleted_keys += other.deleted_keys;
    revisions += other.revisions;
    bytes += other.bytes;
    live_bytes += other.live_bytes;
    return *this;
  }
};

}  // namespace etcdpp::inspect::database
