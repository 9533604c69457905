// Functions for a log that is not open for writing: reading, repairing and purging it.

#include <algorithm>

#include <etcdpp/base/no_space.h>
#include <etcdpp/base/remove_in_pieces.h>
#include <etcdpp/proto/raft_codec.h>
#include <etcdpp/wal/fence.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/wal.h>

#include "copy_file.h"
#include "log_reader.h"
#include "replay.h"
#include "unbegun_segment.h"

namespace etcdpp::wal {

namespace {

// Reads everything that can be read. A torn tail counts as the end of the log.
base::Result<> replay_tolerantly(const std::vector<OpenSegment>& segments, Replay& replay) {
  LogReader reader(segments);
  for (LogReader::Item item;;) {
    auto next = reader.next(item);
    if (!next) {
      if (reader.is_torn_tail(next.error())) return {};
      return next.error();
    }
    if (!*next) return {};
    ETCDPP_TRY(replay.add(item));
  }
}

base::Result<> replay_directory(base::Env& env, const std::string& directory, std::uint64_t from, Replay& replay) {
  ETCDPP_ASSIGN(const std::vector<std::string> names, segments_from(env, directory, from));
  ETCDPP_ASSIGN(const std::vector<OpenSegment> segments, open_segments(env, directory, names, base::OpenMode::kReadOnly));
  ETCDPP_TRY(replay_tolerantly(segments, replay));
  if (replay.log.metadata_bytes().empty()) return base::Error(Errc::kMetadataMissing, directory);
  return {};
}

base::Result<Metadata> find_metadata(base::Env& env, const std::string& directory) {
  ETCDPP_ASSIGN(std::vector<std::string> names, list_segments(env, directory));
  names.resize(1);
  ETCDPP_ASSIGN(const std::vector<OpenSegment> segments, open_segments(env, directory, names, base::OpenMode::kReadOnly));
  LogReader reader(segments, LogReader::Last::kFollowed);  // no crash can tear the beginning of a log
  const std::string nowhere = ", before its first entry";
  // It follows the checksum record at the beginning of each segment.
  for (int records = 0; records < 2; ++records) {
    LogReader::Item item;
    const auto more = reader.next(item);
    if (!more) return base::Error(more.error().code, more.error().context + nowhere);
    if (!*more) break;
    if (item.record.type != static_cast<std::int64_t>(RecordType::kMetadata)) continue;
    const auto metadata = decode_metadata(item.record.data);
    if (!metadata) return base::Error(Errc::kBadRecord, "metadata " + reader.position() + nowhere);
    return *metadata;
  }
  return base::Error(Errc::kMetadataMissing, "the log ends " + reader.position() + nowhere);
}

// The records that decide where a start may begin, in the order of the log.
struct Marks {
  std::vector<SnapshotMarker> markers;
  std::optional<std::uint64_t> commit;  // of the last hard state

  // A marker above the commit index is left by a crash between the marker of a received snapshot and the hard state
  // after it.
  bool valid(const SnapshotMarker& marker) const { return marker.index <= commit.value_or(0); }
};

base::Result<Marks> find_marks(const std::vector<OpenSegment>& segments, LogReader::Last last) {
  LogReader reader(segments, last);
  Marks found;
  std::uint64_t index = 0;
  const auto behind = [&] { return ", after entry " + std::to_string(index); };
  for (LogReader::Item item;;) {
    auto next = reader.next(item);
    if (!next && !reader.is_torn_tail(next.error())) return base::Error(next.error().code, next.error().context + behind());
    if (!next || !*next) break;
    if (item.record.type == static_cast<std::int64_t>(RecordType::kSnapshot)) {
      auto marker = decode_marker(item.record.data);
      if (!marker) return base::Error(Errc::kBadRecord, "snapshot marker " + reader.position() + behind());
      found.markers.push_back(std::move(*marker));
    } else if (item.record.type == static_cast<std::int64_t>(RecordType::kState)) {
      auto state = proto::decode_hard_state(item.record.data);
      if (!state) return base::Error(Errc::kBadRecord, "hard state " + reader.position() + behind());
      found.commit = state->commit;
    } else if (item.record.type == static_cast<std::int64_t>(RecordType::kEntry)) {
      index = entry_fields(item.record.data).value_or(EntryFields{}).index;
    }
  }
  return found;
}

// If the sync of a marker has failed, the marker is only in memory. A start from it would find no marker on disk, and
// would release segments that are needed. The segments before the newest one were complete on the disk when the next
// began.
base::Result<> forget_unsynced(const OpenSegment& newest) { return newest.file->drop_cache(); }

base::Result<std::vector<SnapshotMarker>> find_markers(base::Env& env, const std::string& directory) {
  ETCDPP_ASSIGN(const std::vector<std::string> names, begun_segments(env, directory));
  ETCDPP_ASSIGN(const std::vector<OpenSegment> segments, open_segments(env, directory, names, base::OpenMode::kReadOnly));
  ETCDPP_TRY(forget_unsynced(segments.back()));
  ETCDPP_ASSIGN(Marks marks, find_marks(segments, LogReader::Last::kOfLog));
  std::erase_if(marks.markers, [&](const SnapshotMarker& marker) { return !marks.valid(marker); });
  return std::move(marks.markers);
}

base::Result<SnapshotMarker> find_newest_marker(base::Env& env, const std::string& directory) {
  ETCDPP_ASSIGN(const std::vector<std::string> names, begun_segments(env, directory));
  Marks marks;  // of the segments read so far
  for (auto name = names.rbegin(); name != names.rend(); ++name) {
    ETCDPP_ASSIGN(const std::vector<OpenSegment> segment, open_segments(env, directory, {*name}, base::OpenMode::kReadOnly));
    if (name == names.rbegin()) ETCDPP_TRY(forget_unsynced(segment.back()));
    ETCDPP_ASSIGN(Marks older, find_marks(segment, name == names.rbegin() ? LogReader::Last::kOfLog : LogReader::Last::kFollowed));
    marks.markers.insert(marks.markers.begin(), older.markers.begin(), older.markers.end());
    if (!marks.commit) marks.commit = older.commit;
    // The last hard state decides which markers are valid.
    if (!marks.commit && std::next(name) != names.rend()) continue;
    const auto newest = std::find_if(marks.markers.rbegin(), marks.markers.rend(), [&](const SnapshotMarker& marker) { return marks.valid(marker); });
    if (newest != marks.markers.rend()) return std::move(*newest);
  }
  return SnapshotMarker();
}

// Cuts off the last segment where reading fails with `reason`. Other errors are returned.
base::Result<bool> cut_tail(base::Env& env, const std::string& directory, Errc reason, base::Logger& logger) {
  ETCDPP_ASSIGN(const std::vector<std::string> names, list_segments(env, directory));
  ETCDPP_ASSIGN(const std::vector<OpenSegment> segments, open_segments(env, directory, {names.back()}, base::OpenMode::kReadWrite));
  base::File& tail = *segments.back().file;
  LogReader reader(segments);
  LogReader::Item item;
  base::Result<bool> next = true;
  while (next && *next) next = reader.next(item);
  if (next) return false;
  if (next.error().code != reason) return next.error();
  if (reason == Errc::kLogEndsEarly)
    logger.warn("THE LOG IS DAMAGED; synced data is cut off, because --force-truncate-wal was given", {{"error", next.error().message()}});
  ETCDPP_ASSIGN(const std::string broken, free_broken_name(env, tail.path()));
  if (const auto copied = copy_file(env, tail, broken); !copied) {
    // A torn tail holds nothing that was acknowledged, so its copy is no reason to stay down.
    if (reason != Errc::kUnexpectedEof || !base::is_no_space(copied.error())) return copied.error();
    logger.warn("the disk is full, so no copy of the torn segment is kept", {{"path", tail.path()}});
    if (env.exists(broken)) ETCDPP_TRY(env.remove(broken));
  }
  ETCDPP_TRY(tail.truncate(reader.last_valid_offset()));
  ETCDPP_TRY(tail.sync_all());
  ETCDPP_TRY(env.sync_directory(directory));
  logger.info("repaired", {{"path", tail.path()}, {"truncated-to", reader.last_valid_offset()}, {"copy", broken}});
  return true;
}

}  // namespace

base::Result<std::string> free_broken_name(base::Env& env, const std::string& path) {
  std::string name = path + ".broken";
  for (std::uint64_t number = 1; env.exists(name); ++number) {
    const auto moved = env.rename_to_new(name, path + "." + std::to_string(number) + ".broken");
    if (!moved && moved.error().code != std::errc::file_exists) return moved.error();
  }
  return name;
}

base::Result<> copy_file(base::Env& env, base::File& from, const std::string& to) {
  ETCDPP_ASSIGN(const auto copy, env.open(to, base::OpenMode::kCreateNew, 0600));
  base::Bytes buffer(1 << 20, '\0');
  std::uint64_t offset = 0;
  for (;;) {
    ETCDPP_ASSIGN(const std::size_t n, from.read_at(offset, buffer.data(), buffer.size()));
    if (n == 0) break;
    const base::BytesView piece = base::BytesView(buffer).substr(0, n);
    // Zeros of the preallocation become a hole in the copy.
    if (piece.find_first_not_of('\0') != base::BytesView::npos) ETCDPP_TRY(copy->write_at(offset, piece));
    offset += n;
  }
  ETCDPP_TRY(copy->truncate(offset));
  return copy->sync_all();
}

bool exists(base::Env& env, const std::string& directory) {
  const auto names = env.list(directory);
  return names && std::any_of(names->begin(), names->end(), has_segment_suffix);
}

base::Result<Metadata> read_metadata(base::Env& env, const std::string& directory) {
  auto metadata = find_metadata(env, directory);
  if (!metadata) return with_advice(metadata.error(), directory);
  return metadata;
}

base::Result<std::vector<SnapshotMarker>> valid_snapshots(base::Env& env, const std::string& directory) {
  auto markers = find_markers(env, directory);
  if (!markers) return with_advice(markers.error(), directory);
  return markers;
}

base::Result<SnapshotMarker> newest_snapshot(base::Env& env, const std::string& directory) {
  auto marker = find_newest_marker(env, directory);
  if (!marker) return with_advice(marker.error(), directory);
  return marker;
}

base::Result<ReadResult> read_all(base::Env& env, const std::string& directory, const SnapshotMarker& start) {
  Replay replay(start);
  ETCDPP_TRY(replay_directory(env, directory, start.index, replay));
  if (!replay.start_found)
    return base::Error(Errc::kSnapshotNotFound, "index " + std::to_string(start.index) + ", term " + std::to_string(start.term));
  return replay.take_result();
}

base::Result<ReadResult> read_as_open(base::Env& env, const std::string& directory, const SnapshotMarker& start, std::uint64_t consistent_index) {
  Replay replay(start);
  ETCDPP_TRY(replay_directory(env, directory, start.index, replay));
  ETCDPP_TRY(replay.check_end(consistent_index, "in " + directory));
  return replay.take_result();
}

base::Result<bool> repair(base::Env& env, const std::string& directory, base::Logger& logger) {
  return cut_tail(env, directory, Errc::kUnexpectedEof, logger);
}

base::Result<bool> cut_off_damage(base::Env& env, const std::string& directory, base::Logger& logger) {
  ETCDPP_TRY(read_metadata(env, directory));  // a log is never cut down to nothing
  auto cut = cut_tail(env, directory, Errc::kLogEndsEarly, logger);
  // A torn tail and other damage are left to Wal::open().
  if (!cut && cut.error().code.category() == make_error_code(Errc::kLocked).category() && cut.error().code != Errc::kLocked) return false;
  if (cut && *cut) ETCDPP_TRY(set_aside_unbegun(env, directory, logger));
  return cut;
}

base::Result<std::size_t> purge_segments(base::Env& env, const std::string& directory, std::size_t keep, base::Logger& logger) {
  if (keep == 0) return std::size_t{0};
  ETCDPP_ASSIGN(std::vector<std::string> names, env.list(directory));
  std::erase_if(names, [](const std::string& name) { return !parse_segment_name(name); });
  std::size_t purged = 0;
  for (; names.size() - purged > keep; ++purged) {
    const std::string path = directory + "/" + names[purged];
    ETCDPP_ASSIGN(auto file, env.open(path, base::OpenMode::kReadWrite));
    if (auto locked = file->lock(false); !locked) {
      if (locked.error().code != base::EnvErrc::kLocked) return locked.error();
      logger.warn("failed to lock file", {{"path", path}, {"error", locked.error().message()}});
      break;
    }
    file.reset();
    // Each deletion is durable before the next one begins, so that a power loss cannot leave a gap in the sequence.
    ETCDPP_TRY(base::remove_in_pieces(env, path));
    logger.info("purged", {{"path", path}});
  }
  return purged;
}

}  // namespace etcdpp::wal
