#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include <etcdpp/backend/bucket.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/exchange/row_check.h>

namespace etcdpp::exchange {

/// A row stream carries the rows of a database to another member of etcdpp, which writes its own database while they
/// arrive. A real etcd needs a bbolt file instead (Export::write).
///
/// All numbers are big-endian. The stream begins with 8 bytes: "etcdppr" and the version byte 1. Frames follow:
///
///     4 bytes   size of the content
///     4 bytes   CRC-32C over the contents of this frame and of all frames before it
///     content   whole rows, one after the other
///
/// A row consists of a head of 8 bytes, the key and the value. The head contains the number of the bucket (4 bits), the size
/// of the key (30 bits) and the size of the value (30 bits). The rows come in the order of backend::kBuckets, and within a
/// bucket in the ascending order of their keys. The last frame contains only the end mark of 8 bytes. Its first 4 bits
/// are 0, which is not the number of any bucket, and its other 60 bits are the count of rows.
///
/// If you change the format, also change the name under which members announce it (see transport/database_form.h), so
/// that no member is sent a version that it cannot read.
inline constexpr base::BytesView kRowStreamBegin{"etcdppr\x01", 8};

/// Writes such a stream. Threads: one. Memory: a frame, which is kFrameBytes long, or as long as one large row.
class RowStreamEncoder {
 public:
  using Sink = std::function<base::Result<>(base::BytesView bytes)>;
  explicit RowStreamEncoder(Sink sink) : sink_(std::move(sink)), waiting_(kRowStreamBegin) {}

  /// Fails with kBadRow if the row has kMostRowBytes or more, and with the errors of the sink.
  base::Result<> add(backend::Bucket bucket, base::BytesView key, base::BytesView value);
  /// Writes the end mark. Nothing may follow.
  base::Result<> finish();

  static constexpr std::size_t kFrameBytes = 64u << 10;
  /// This is twice the largest raft message that members accept from each other, so no row is larger.
  static constexpr std::size_t kMostRowBytes = 1u << 30;

 private:
  base::Result<> flush();

  const Sink sink_;
  base::Bytes waiting_;                           // what precedes the frame, the head of the frame, and its rows
  std::size_t frame_ = kRowStreamBegin.size();  // where the frame begins in waiting_
  std::uint32_t crc_ = 0;
  std::uint64_t rows_ = 0;
};

/// Reads a row stream. The input may be hostile, and may arrive in pieces of any size.
///
/// Rows are passed on only after the checksum of their frame was verified. The caller must still check them with RowCheck.
/// Threads: one. Memory: the received part of the largest frame; the size that a frame announces is not allocated in advance.
/// Errors: kBadStream, and those of the sink. After an error, the object is of no use any more.
class RowStreamDecoder {
 public:
  /// Passes the rows that are complete now to `sink`. Keys and values are valid only during its call.
  base::Result<> feed(base::BytesView bytes, const RowSink& sink);
  /// Whether the end mark has come. Without it, the stream is not complete, even if nothing seems to be missing.
  bool ended() const { return ended_; }

  /// The maximum size of a frame's content. It allows for an almost full frame plus one row of the largest size.
  static constexpr std::size_t kMostFrameBytes = RowStreamEncoder::kMostRowBytes + 2 * RowStreamEncoder::kFrameBytes;

 private:
  /// Consumes one item (kRowStreamBegin or a frame) and returns its size, or 0 if the item is not complete yet.
  base::Result<std::size_t> take(base::BytesView bytes, const RowSink& sink);
  base::Result<> take_rows(base::BytesView content, const RowSink& sink);

  base::Bytes waiting_;  // the beginning of an item
  bool begun_ = false;
  bool ended_ = false;
  std::uint32_t crc_ = 0;
  std::uint64_t rows_ = 0;
  unsigned bucket_ = 0;  // of the last row
  base::Bytes last_key_;
};

}  // namespace etcdpp::exchange
