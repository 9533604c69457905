#include "number_file.h"

#include <algorithm>

#include <etcdpp/base/crc32c.h>

namespace etcdpp::archive {

base::Bytes encode_number_record(const NumberRecord& record) {
  base::Bytes bytes;
  const auto append = [&bytes](std::uint64_t number) {
    for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(number >> shift);
  };
  for (const std::uint64_t number : record) append(number);
  append(base::crc32c(0, bytes));
  return bytes;
}

std::vector<NumberRecord> read_number_file(base::Env& env, const std::string& path) {
  constexpr std::uint64_t kMaxFileBytes = 100'000 * kNumberRecordBytes;
  const auto file = env.open(path, base::OpenMode::kReadOnly);
  if (!file) return {};
  base::Bytes bytes(std::min((*file)->size().value_or(0), kMaxFileBytes), '\0');
  bytes.resize((*file)->read_at(0, bytes.data(), bytes.size()).value_or(0));
  std::vector<NumberRecord> records;
  for (base::BytesView rest = bytes; rest.size() >= kNumberRecordBytes; rest.remove_prefix(kNumberRecordBytes)) {
    NumberRecord record{};
    for (std::size_t i = 0; i < sizeof record; ++i)
      record[i / 8] = (record[i / 8] << 8) | static_cast<unsigned char>(rest[i]);
    if (!rest.starts_with(encode_number_record(record))) break;
    records.push_back(record);
  }
  return records;
}

}  // namespace etcdpp::archive
