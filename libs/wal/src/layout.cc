#include <etcdpp/wal/layout.h>

#include <etcdpp/base/data_paths.h>
#include <etcdpp/wal/fence.h>

namespace etcdpp::wal {

namespace {

std::string hex16(std::uint64_t value) {
  std::string out(16, '0');
  for (std::size_t at = 16; value != 0; value >>= 4) out[--at] = "0123456789abcdef"[value & 15];
  return out;
}

// Removes sixteen hexadecimal digits from the beginning. Go accepts upper case as well.
std::optional<std::uint64_t> take_hex16(std::string_view& name) {
  if (name.size() < 16) return {};
  std::uint64_t value = 0;
  for (char c : name.substr(0, 16)) {
    unsigned digit;
    if (c >= '0' && c <= '9') digit = static_cast<unsigned>(c - '0');
    else if (c >= 'a' && c <= 'f') digit = static_cast<unsigned>(c - 'a') + 10;
    else if (c >= 'A' && c <= 'F') digit = static_cast<unsigned>(c - 'A') + 10;
    else return {};
    value = value << 4 | digit;
  }
  name.remove_prefix(16);
  return value;
}

// "<16 digits>-<16 digits><suffix>".
bool take_pair(std::string_view name, std::string_view suffix, std::uint64_t& first, std::uint64_t& second) {
  const auto a = take_hex16(name);
  if (!a || !name.starts_with('-')) return false;
  name.remove_prefix(1);
  const auto b = take_hex16(name);
  if (!b || name != suffix) return false;
  first = *a;
  second = *b;
  return true;
}

}  // namespace

std::string member_directory(std::string_view data_dir) { return base::DataPaths(data_dir).member_dir(); }
std::string wal_directory(std::string_view data_dir) { return base::DataPaths(data_dir).wal_dir(); }
std::string snap_directory(std::string_view data_dir) { return base::DataPaths(data_dir).snap_dir(); }
std::string own_directory(std::string_view data_dir) { return base::DataPaths(data_dir).own_dir(); }

std::string segment_name(SegmentId id) { return hex16(id.sequence) + "-" + hex16(id.index) + ".wal"; }

std::optional<SegmentId> parse_segment_name(std::string_view name) {
  SegmentId id;
  if (name == kFenceName || !take_pair(name, ".wal", id.sequence, id.index)) return {};
  return id;
}

bool has_segment_suffix(std::string_view name) { return name.ends_with(".wal") && name != kFenceName; }

std::string snapshot_file_name(SnapshotId id) { return hex16(id.term) + "-" + hex16(id.index) + ".snap"; }

std::optional<SnapshotId> parse_snapshot_file_name(std::string_view name) {
  SnapshotId id;
  if (!take_pair(name, ".snap", id.term, id.index)) return {};
  return id;
}

std::string database_snapshot_name(std::uint64_t index) { return hex16(index) + ".snap.db"; }

std::optional<std::uint64_t> parse_database_snapshot_name(std::string_view name) {
  const auto index = take_hex16(name);
  if (!index || name != ".snap.db") return {};
  return index;
}

std::string chapter_name(const ChapterId& id) { return hex16(id.cluster_id) + "-" + hex16(id.member_id) + "-" + hex16(id.number); }

std::optional<ChapterId> parse_chapter_name(std::string_view name) {
  ChapterId id;
  const auto cluster = take_hex16(name);
  if (!cluster || !name.starts_with('-')) return {};
  name.remove_prefix(1);
  if (!take_pair(name, "", id.member_id, id.number)) return {};
  id.cluster_id = *cluster;
  return id;
}

std::string archived_database_name(std::uint64_t index) { return hex16(index) + ".db"; }

std::optional<std::uint64_t> parse_archived_database_name(std::string_view name) {
  const auto index = take_hex16(name);
  if (!index || name != ".db") return {};
  return index;
}

}  // namespace etcdpp::wal
