#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

#include <etcdpp/base/bytes.h>
#include <etcdpp/proto/wire.h>
#include <etcdpp/wal/record.h>

namespace etcdpp::wal {

/// Fills `frame`, which has frame_size() bytes. The data of its record are `head` and then `payload`.
inline void put_frame(std::span<char> frame, RecordType type, std::uint32_t crc, base::BytesView head,
                      base::BytesView payload) {
  char* const record = frame.data() + kLengthWordSize;
  char* at = proto::put_varint_field(record, 1, static_cast<std::uint64_t>(type));
  at = proto::put_varint_field(at, 2, crc);
  if (const std::size_t size = head.size() + payload.size(); type != RecordType::kCrc || size > 0) {
    at = proto::put_length_field(at, 3, size);
    at += head.copy(at, head.size());
    at += payload.copy(at, payload.size());
  }
  base::put_le64(frame.data(), encode_length_word(static_cast<std::uint64_t>(at - record)));
  std::fill(at, frame.data() + frame.size(), '\0');
}

}  // namespace etcdpp::wal
