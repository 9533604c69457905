// Opens a log for writing: reads it, cuts off a torn tail, and refuses a log that has lost synced data.

#include <algorithm>

#include <etcdpp/base/no_space.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/wal/wal.h>

#include "copy_file.h"
#include "log_reader.h"
#include "page_writer.h"
#include "paths.h"
#include "replay.h"
#include "unbegun_segment.h"

namespace etcdpp::wal {

base::Result<Wal::Opened> Wal::open(base::Env& env, const std::string& path, const SnapshotMarker& start,
                                    OpenOptions open_options, Options options) {
  const std::string directory = without_trailing_slash(path);
  if (open_options.force) ETCDPP_TRY(cut_off_damage(env, directory, *options.logger));
  ETCDPP_TRY(set_aside_unbegun(env, directory, *options.logger));
  auto opened = open_once(env, directory, start, open_options, options);
  if (!opened && opened.error().code == Errc::kUnexpectedEof && open_options.repair_torn_tail) {
    options.logger->warn("the end of the WAL is torn, as after a crash; it is being repaired", {{"error", opened.error().message()}});
    ETCDPP_TRY(repair(env, directory, *options.logger));
    ETCDPP_TRY(set_aside_unbegun(env, directory, *options.logger));
    opened = open_once(env, directory, start, open_options, options);
    if (opened) opened->read.repaired = true;
  }
  if (!opened) return with_advice(opened.error(), directory);
  return opened;
}

base::Result<Wal::Opened> Wal::open_once(base::Env& env, const std::string& directory, const SnapshotMarker& start,
                                         const OpenOptions& open_options, const Options& options) {
  ETCDPP_ASSIGN(const std::vector<std::string> names, segments_from(env, directory, start.index));
  ETCDPP_ASSIGN(std::vector<OpenSegment> segments, open_segments(env, directory, names, base::OpenMode::kReadWrite));
  base::File& tail = *segments.back().file;
  // Pages that an earlier process has written but not synced are dirty, and stay in the cache. Pages of a failed sync
  // are clean although they are not on disk, so they must be dropped.
  ETCDPP_TRY(tail.drop_cache());

  LogReader reader(segments);
  Replay replay(start);
  std::optional<Seal> first_seal;  // of the last segment
  bool sealed = false;
  for (LogReader::Item item;;) {
    auto next = reader.next(item);
    if (!next) {
      base::Error error = next.error();
      error.context += ", after entry " + std::to_string(replay.newest_index);
      // This check comes before anything is cut off, because the torn frame may hide more than a crash can take.
      if (error.code == Errc::kUnexpectedEof && replay.log.metadata_bytes().empty())
        return base::Error(Errc::kMetadataMissing, error.message());
      if (error.code == Errc::kUnexpectedEof && !open_options.force)
        ETCDPP_TRY(replay.check_end(open_options.consistent_index, reader.position()));
      return error;
    }
    if (!*next) break;
    ETCDPP_TRY(replay.add(item));
    const std::optional<Seal> seal = seal_in(item.record, item.offset);
    if (item.offset == 0) first_seal = seal;
    sealed = seal.has_value();
  }
  if (replay.log.metadata_bytes().empty())
    return base::Error(Errc::kMetadataMissing, directory + ", " + reader.position());
  const auto checked = replay.check_end(open_options.consistent_index, reader.position());
  if (!checked) {
    if (!open_options.force) return checked.error();
    options.logger->warn("SYNCED DATA IS MISSING FROM THE LOG; the member starts without it, because --force-truncate-wal was given",
                         {{"error", checked.error().message()}});
    // The bytes after the end may be all that is left of the missing data. (After a repair there are none, and there is
    // a copy already.)
    ETCDPP_ASSIGN(const std::uint64_t all, tail.size());
    if (all > reader.last_valid_offset()) {
      ETCDPP_ASSIGN(const std::string copy, free_broken_name(env, tail.path()));
      ETCDPP_TRY(copy_file(env, tail, copy));
      options.logger->warn("a copy of the damaged segment was kept", {{"path", copy}});
    }
  }
  // No older segment may be released without a durable marker. So the marker is written before anybody can ask for a
  // release.
  const bool repeat_marker = !replay.start_found && start.index > 0 && start.conf_state.has_value() && checked;
  if (!replay.start_found) {
    options.logger->warn("the WAL's segments do not repeat the snapshot marker from which reading starts",
                         {{"snapshot-index", start.index}, {"snapshot-term", start.term}});
  }

  // Nothing after the end may ever be read as records, so it is replaced by zeros.
  const std::uint64_t end = reader.last_valid_offset();
  ETCDPP_ASSIGN(const std::uint64_t size, tail.size());
  // Blocks that are zero already stay allocated, because a full disk may not give them back.
  if (!only_zeros_behind(tail, end).value_or(false)) ETCDPP_TRY(tail.truncate(end));
  if (const auto allocated = tail.allocate(size); !allocated && !(options.outlasts_full_disk && base::is_no_space(allocated.error()))) return allocated.error();
  // What was read may have been in memory only, and raft relies on it from now on.
  if (!options.unsafe_no_fsync) ETCDPP_TRY(tail.sync_data());
  ETCDPP_TRY(env.sync_directory(directory));
  ETCDPP_TRY(env.sync_directory(base::parent_directory(directory)));

  Opened opened;
  opened.wal.reset(new Wal(env, directory, options));
  Wal& wal = *opened.wal;
  for (OpenSegment& segment : segments)
    wal.held_.push_back({segment.id.sequence, segment.id.index, std::move(segment.name), std::move(segment.file)});
  wal.metadata_ = replay.log.metadata_bytes();
  wal.crc_ = reader.crc();
  wal.newest_index_ = std::max(replay.newest_index, start.index);
  wal.last_state_ = replay.log.state();
  // Any of the entries that are not committed yet may change the members.
  if (wal.newest_index_ > wal.last_state_.commit) wal.uncommitted_change_ = wal.newest_index_;
  wal.writer_ = std::make_unique<PageWriter>(*wal.held_.back().file, end, wal.options_);
  wal.preallocator_ = std::make_unique<Preallocator>(env, directory, wal.options_.segment_size);
  // A new segment also follows one that was renamed by hand, or in which damaged padding has shifted the end: a crash
  // could tear the length words there.
  const bool is_regular = first_seal && first_seal->sequence == static_cast<std::uint32_t>(wal.held_.back().sequence) && end % kLengthWordSize == 0;
  if (is_regular && !options.unsafe_no_fsync) {
    wal.secret_ = first_seal->secret;
    wal.sealed_ = sealed;
    wal.seal_due_ = !sealed;
  }
  const std::uint64_t end_index = replay.end_index();
  opened.read = replay.take_result();
  if (!checked) ETCDPP_TRY(wal.go_on_without(open_options, end_index, opened.read));
  if (repeat_marker) ETCDPP_TRY(wal.save_snapshot(start));
  if (!wal.secret_ && !options.unsafe_no_fsync) ETCDPP_TRY(wal.go_on_with_seals());
  return opened;
}

// Seals count only in a segment that begins with one. A disk without room for a new segment does not prevent the start.
base::Result<> Wal::go_on_with_seals() {
  auto prepared = preallocator_->take();
  if (!prepared) {
    options_.logger->warn("no new WAL segment could be created; until there is one, damage at the end of the log may pass for a torn tail",
                          {{"error", prepared.error().message()}});
    return {};
  }
  ETCDPP_TRY(end_segment());
  return begin_segment(*std::move(prepared));
}

// Synced data is missing, and the operator has accepted that. The log must be consistent again. Otherwise raft would
// find a commit index above its last entry, and the database would take new entries for old ones.
base::Result<> Wal::go_on_without(const OpenOptions& open_options, std::uint64_t end_index, ReadResult& read) {
  raft::HardState& state = read.hard_state;
  if (open_options.consistent_index <= end_index) {
    state.commit = end_index;
    ETCDPP_TRY(append(state, {}));
    return sync();
  }
  // The database is ahead of the log. The log continues from the state of the database, as after a snapshot.
  SnapshotMarker marker{open_options.consistent_index, open_options.consistent_term, open_options.conf_state};
  if (state.term < marker.term) state = {marker.term, 0, 0};
  state.commit = marker.index;
  read.entries.clear();
  ETCDPP_TRY(append(state, {}));
  ETCDPP_TRY(save_snapshot(marker));
  read.restarted_from = std::move(marker);
  return {};
}

}  // namespace etcdpp::wal
