#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

#include "row_format.h"

namespace etcdpp::backend {

// LMDB stores a value of more than half a page on pages of its own. A value of a little more than 4 KB then takes two
// pages, and a larger one needs adjacent pages, which a fragmented file hardly has. Such rows of the tree `key` are
// therefore divided into parts that fill single pages (docs/formats/database.md):
//
//     row key                            → size of the value (4 bytes, big-endian) ‖ its first bytes, as RowFormat::kHead
//     row key ‖ 0 ‖ n (4 bytes, from 1)  → the bytes behind those of part n − 1,                    as RowFormat::kPart
//
// Files of format 1 contain such rows in one piece. They are read as they are.

/// The first part begins with the size of the whole value, which takes this number of bytes.
inline constexpr std::size_t kRowSizeBytes = 4;

/// Whether a value of `size` bytes is stored in one piece, because it fills a leaf together with others of its size, or
/// most of a page alone.
bool in_one_piece(std::size_t size);
/// The size of the next part, if `left` bytes of the value remain. `head` is true for the first part.
std::size_t next_piece(std::size_t left, bool head);

/// An upper limit for the size of the pages that rows of `bytes` take. Rows in one piece leave up to a fifth of a leaf
/// unused, parts up to a sixth, and each row has a node header, which matters for tiny rows.
constexpr std::uint64_t most_written(std::uint64_t bytes) { return bytes + bytes / 2; }

base::Bytes part_key(base::BytesView row_key, std::uint32_t number);
/// Whether a stored row is a later part of a divided row. The checksum is not verified.
bool is_part(base::BytesView stored);
/// The key of the row to which a part belongs.
base::BytesView row_of_part(base::BytesView part_key);

/// Joins the parts of divided rows. It receives the stored rows of the tree `key` in order.
///
/// Threads: one. Memory: the row that is being joined.
class RowJoin {
 public:
  /// The result of take():
  ///
  /// - kRow: key() and value() are a complete row.
  /// - kMore: the row continues with the next part.
  /// - kWrong: the stored row is damaged, or does not belong to the row that is being joined. That row is abandoned:
  ///   key() is its key, and value() what there was of it. Pass the same stored row to take() again, because it may
  ///   begin a new row.
  enum class Taken { kRow, kMore, kWrong };
  /// If `verify` is false, checksums are not checked.
  Taken take(base::BytesView key, base::BytesView stored, bool verify = true);
  /// Whether a row is being joined.
  bool open() const { return open_; }
  /// The key of the part that the open row needs next. It is valid until the next take().
  base::BytesView next_key() const { return next_key_; }
  /// There are no more rows. An unfinished row is abandoned as with kWrong.
  void give_up();

  /// For a row in one piece, these are views into the argument of take(). Otherwise they are valid until the next
  /// take().
  base::BytesView key() const { return key_; }
  base::BytesView value() const { return value_; }
  base::Bytes take_value() { return std::move(joined_); }

 private:
  Taken begin(base::BytesView key, base::BytesView stored, bool verify);
  Taken go_on(base::BytesView key, base::BytesView stored, bool verify);

  bool open_ = false;
  std::size_t size_ = 0;
  base::Bytes next_key_;
  base::Bytes joined_;
  base::BytesView key_;
  base::BytesView value_;
};

/// The error kCorrupt for a row whose last parts are missing.
base::Error lost_parts(const std::string& path, base::BytesView row_key);

}  // namespace etcdpp::backend
