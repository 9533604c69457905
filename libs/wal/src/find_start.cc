// Finds the position from which a start reads the log. It depends on what the database has applied.

#include <algorithm>

#include <etcdpp/wal/wal.h>

namespace etcdpp::wal {

namespace {

/// A log from `etcdutl snapshot restore` also begins with entry 1, but its keys came with the snapshot. It is
/// recognised by the marker for that snapshot, which follows the entries that add the members.
bool begun_by_restore(const std::vector<raft::Entry>& entries, std::uint64_t first_marker) {
  const auto covered = [&](const raft::Entry& entry) { return entry.index <= first_marker; };
  return std::all_of(entries.begin(), entries.end(), [&](const raft::Entry& entry) { return !covered(entry) || entry.type != raft::EntryType::kNormal; });
}

}  // namespace

base::Result<Start> find_start(base::Env& env, const std::string& directory, std::uint64_t applied) {
  ETCDPP_ASSIGN(SnapshotMarker newest, newest_snapshot(env, directory));
  if (newest.index <= applied) return Start{std::move(newest), false};
  ETCDPP_ASSIGN(const std::vector<SnapshotMarker> markers, valid_snapshots(env, directory));
  const auto older = std::find_if(markers.rbegin(), markers.rend(), [&](const SnapshotMarker& marker) { return marker.index <= applied; });
  const auto refuse = [&](const std::string& why) {
    return base::Error(Errc::kSnapshotNotFound, directory + ": entries from " + std::to_string(applied + 1) + " on are needed, but " + why);
  };
  if (older == markers.rend()) return refuse("the log begins after index " + std::to_string(markers.empty() ? newest.index : markers.front().index));
  // This also checks whether all entries after the marker exist. They are missing if another member has sent a snapshot.
  ETCDPP_ASSIGN(const ReadResult read, read_all(env, directory, *older));
  if (const std::uint64_t end = read.entries.empty() ? older->index : read.entries.back().index; end < newest.index)
    return base::Error(Errc::kSliceOutOfRange, directory + ": the marker " + std::to_string(newest.index) + " follows entry " + std::to_string(end));
  // Such a snapshot also replaces entries that were never committed, without overwriting them.
  for (const SnapshotMarker& marker : markers)
    if (marker.index > older->index && marker.index <= newest.index && read.entries[marker.index - older->index - 1].term != marker.term)
      return base::Error(Errc::kSliceOutOfRange, directory + ": the snapshot of the marker " + std::to_string(marker.index) + " has replaced entries before it");
  if (older->index == 0 && begun_by_restore(read.entries, std::prev(older)->index))
    return refuse("the log began when a snapshot was restored, and does not contain the keys of that snapshot");
  return Start{*older, true};
}

}  // namespace etcdpp::wal
