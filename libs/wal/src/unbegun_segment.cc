#include "unbegun_segment.h"

#include <algorithm>
#include <vector>

#include <etcdpp/wal/errc.h>

#include "copy_file.h"
#include "log_reader.h"

namespace etcdpp::wal {

namespace {

constexpr std::uint64_t kSector = 512;

}  // namespace

base::Result<bool> only_zeros_behind(base::File& file, std::uint64_t offset) {
  ETCDPP_ASSIGN(const std::uint64_t size, file.size());
  FileWindow window;
  ETCDPP_TRY(window.attach(file));
  constexpr std::size_t kPiece = 1 << 18;
  while (offset < size) {
    ETCDPP_ASSIGN(offset, file.next_data(offset));
    ETCDPP_ASSIGN(const base::BytesView piece, window.view(offset, kPiece));
    if (piece.find_first_not_of('\0') != base::BytesView::npos) return false;
    if (piece.empty()) break;
    offset += piece.size();
  }
  return true;
}

base::Result<bool> is_unbegun(base::Env& env, const std::string& path) {
  std::vector<OpenSegment> segments(1);
  ETCDPP_ASSIGN(segments[0].file, env.open(path, base::OpenMode::kReadOnly));
  LogReader reader(segments);
  for (LogReader::Item item;;) {
    const auto next = reader.next(item);
    // If a crash interrupted a record, the record ends within its sector.
    if (!next && next.error().code == Errc::kUnexpectedEof)
      return only_zeros_behind(*segments[0].file, (reader.last_valid_offset() / kSector + 1) * kSector);
    // Other damage, and errors of the disk, are reported when the log is read later.
    if (!next) return false;
    if (!*next) return only_zeros_behind(*segments[0].file, reader.last_valid_offset());
    if (item.record.type != static_cast<std::int64_t>(RecordType::kCrc)) return false;
  }
}

bool is_unfinished_log(base::Env& env, const std::string& directory) {
  const auto names = env.list(directory);
  if (!names) return false;
  if (names->empty()) return true;
  if (*names != std::vector{segment_name({0, 0})}) return false;
  auto file = env.open(directory + "/" + names->front(), base::OpenMode::kReadOnly);
  if (!file) return false;
  std::vector<OpenSegment> segments(1);
  segments[0].file = std::move(*file);
  LogReader reader(segments);
  // A new log has the checksum, the metadata and the first marker.
  for (int records = 0; records <= 3; ++records) {
    LogReader::Item item;
    const auto next = reader.next(item);
    if (!next) return false;
    if (*next) continue;
    const auto zeros = only_zeros_behind(*segments[0].file, reader.last_valid_offset());
    return zeros && *zeros;
  }
  return false;
}

base::Result<> set_aside_unbegun(base::Env& env, const std::string& directory, base::Logger& logger) {
  while (true) {
    ETCDPP_ASSIGN(const std::vector<std::string> names, list_segments(env, directory));
    if (names.size() < 2) return {};
    const std::string path = directory + "/" + names.back();
    ETCDPP_ASSIGN(const bool unbegun, is_unbegun(env, path));
    if (!unbegun) return {};
    ETCDPP_TRY(open_segments(env, directory, {names.back()}, base::OpenMode::kReadWrite));  // checks the locks
    ETCDPP_ASSIGN(const std::string kept, free_broken_name(env, path));
    ETCDPP_TRY(env.rename(path, kept));
    ETCDPP_TRY(env.sync_directory(directory));
    logger.warn("the last segment of the log has no record, as after a power cut; the log ends with the previous segment",
                {{"path", path}, {"kept-as", kept}});
  }
}

}  // namespace etcdpp::wal
