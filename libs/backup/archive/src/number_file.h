#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>

namespace etcdpp::archive {

/// A record of the files ARCHIVE-TIMES and ARCHIVE-AGES: four 64-bit numbers. On disk, a checksum follows them.
using NumberRecord = std::array<std::uint64_t, 4>;
inline constexpr std::size_t kNumberRecordBytes = 40;

base::Bytes encode_number_record(const NumberRecord& record);
/// Reads up to 100,000 records, and stops at the first corrupt one. A missing or unreadable file has no records.
std::vector<NumberRecord> read_number_file(base::Env& env, const std::string& path);

}  // namespace etcdpp::archive
