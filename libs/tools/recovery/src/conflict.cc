#include "conflict.h"

#include <algorithm>
#include <cstdint>
#include <set>

#include <etcdpp/base/bytes.h>

namespace etcdpp::recovery {

namespace {

using Clause = std::optional<std::string>;

constexpr const char* kUsualCauses =
    ". So two clusters have been started from one snapshot, from copies or on empty volumes, or one by "
    "--force-new-cluster";

std::string place_text(const Place& place) {
  return "entry " + std::to_string(place.index) + " of term " + std::to_string(place.term);
}

std::set<std::uint64_t> named_members(const MemberFiles& files) {
  std::set<std::uint64_t> ids;
  if (files.log && files.log->member_id != 0) ids.insert(files.log->member_id);
  for (const DatabaseFacts& database : files.databases)
    for (const auto& member : database.state.members) ids.insert(member.id);
  return ids;
}

bool tells_its_place(const DatabaseFacts& database) {
  return database.state.damage.empty() && database.state.consistent_index > 0;
}

/// One leader writes one entry at each index.
Clause different_entries(const MemberFiles& a, const MemberFiles& b) {
  if (!a.log || !b.log) return std::nullopt;
  for (const TermRun& mine : a.log->runs) {
    for (const TermRun& other : b.log->runs) {
      if (mine.term != other.term) continue;
      const raft::Index end = std::min(mine.first + mine.checksums.size(), other.first + other.checksums.size());
      for (raft::Index index = std::max(mine.first, other.first); index < end; ++index)
        if (mine.checksums[index - mine.first] != other.checksums[index - other.first])
          return a.directory + " and " + b.directory + " have different entries with the index " +
                 std::to_string(index) + " of term " + std::to_string(mine.term) + kUsualCauses;
    }
  }
  return std::nullopt;
}

/// A forced member has not asked the others, so what they have in the place of its entries may be acknowledged.
Clause forced_over(const MemberFiles& a, const MemberFiles& b) {
  if (!a.log || !b.log) return std::nullopt;
  for (const MemberChange& change : a.log->changes) {
    const raft::Index index = change.place.index;
    if (!change.forced || b.log->term_of(index) == 0) continue;
    if (b.log->term_of(index) != change.place.term || b.log->checksum_of(index) != a.log->checksum_of(index))
      return a.directory + " went on by --force-new-cluster at entry " + std::to_string(index) + ", where " +
             b.directory + " has other entries";
  }
  return std::nullopt;
}

/// The committed entries of the log, and the last entry of each database.
std::vector<TermRun> committed_places(const MemberFiles& files) {
  std::vector<TermRun> runs = committed_runs(files);
  for (const DatabaseFacts& database : files.databases) {
    const Place place = database.place();
    if (tells_its_place(database) && place.term != 0) runs.push_back({place.index, place.index, place.term});
  }
  return runs;
}

/// The terms of committed entries never decrease, and a leader has everything that was committed before its term.
Clause newer_term_too_early(const MemberFiles& a, const MemberFiles& b) {
  std::vector<TermRun> newer = committed_places(a);
  if (a.log)
    for (const TermRun& run : a.log->runs)
      if (run.term > b.reach().term) newer.push_back({run.first, run.last, run.term});
  for (const TermRun& older : committed_places(b))
    for (const TermRun& run : newer)
      if (run.term > older.term && run.first <= older.last)
        return a.directory + " does not continue " + b.directory + ": it has " + place_text({run.term, run.first}) +
               ", although " + place_text({older.term, older.last}) + " is committed there" + kUsualCauses;
  return std::nullopt;
}

/// An entry raises the revision by one at most.
Clause impossible_revision(const MemberFiles& a, const MemberFiles& b) {
  if (a.diverged || b.diverged) return std::nullopt;
  for (const DatabaseFacts& later : a.databases) {
    for (const DatabaseFacts& earlier : b.databases) {
      if (!tells_its_place(later) || !tells_its_place(earlier)) continue;
      const auto &to = later.state, &from = earlier.state;
      if (to.consistent_index < from.consistent_index) continue;
      if (to.revision >= from.revision &&
          static_cast<std::uint64_t>(to.revision - from.revision) <= to.consistent_index - from.consistent_index)
        continue;
      return a.directory + " does not continue " + b.directory + ": it has revision " + std::to_string(to.revision) +
             " after entry " + std::to_string(to.consistent_index) + ", and the other has revision " +
             std::to_string(from.revision) + " after entry " + std::to_string(from.consistent_index) + kUsualCauses;
    }
  }
  return std::nullopt;
}

/// If one log of a member is a later state of another, it still shows the entries that it has overwritten since.
Clause copies_went_apart(const MemberFiles& a, const MemberFiles& b) {
  if (!a.log || !b.log || a.log->member_id == 0 || a.log->member_id != b.log->member_id) return std::nullopt;
  if (!a.log->damage.empty() || !b.log->damage.empty() || a.repaired || b.repaired) return std::nullopt;
  for (const TermRun& run : a.log->runs) {
    const raft::Index index = run.first;
    const Place older{b.log->term_of(index), index};
    const raft::Term before = a.log->term_of(index - 1);
    if (older.term == 0 || older.term >= run.term || before == 0 || before != b.log->term_of(index - 1)) continue;
    if (std::ranges::find(a.log->replaced, older) != a.log->replaced.end()) continue;
    return a.directory + " and " + b.directory + " are two directories of member " + base::hex(a.log->member_id) +
           " that have gone different ways from entry " + std::to_string(index) + " on";
  }
  return std::nullopt;
}

}  // namespace

std::vector<TermRun> committed_runs(const MemberFiles& files) {
  if (!files.log) return {};
  raft::Index commit = files.log->commit;
  for (const DatabaseFacts& database : files.databases) {
    const Place place = database.place();
    if (tells_its_place(database) && place.term != 0 && files.log->term_of(place.index) == place.term)
      commit = std::max(commit, place.index);
  }
  std::vector<TermRun> runs;
  for (const TermRun& run : files.log->runs) {
    raft::Index last = std::min(run.last, commit);
    for (const IndexRange& range : files.log->unconfirmed)
      if (range.first <= last && range.last >= run.first) last = range.first - 1;
    if (run.first <= last) runs.push_back({run.first, last, run.term});
  }
  return runs;
}

bool has_ids(const MemberFiles& files) {
  return files.cluster_id() != 0 || !named_members(files).empty();
}

std::optional<std::string> conflict_of_ids(const MemberFiles& a, const MemberFiles& b) {
  const std::uint64_t first = a.cluster_id(), second = b.cluster_id();
  if (first != 0 && first == second) return std::nullopt;
  // Without its log, the directory of an etcd member does not tell its cluster. Its list of members does.
  const std::set<std::uint64_t> ids = named_members(a);
  const auto is_shared = [&ids](std::uint64_t id) { return ids.contains(id); };
  if ((first == 0 || second == 0) && std::ranges::any_of(named_members(b), is_shared)) return std::nullopt;
  const auto name = [](std::uint64_t id) { return id == 0 ? std::string("another one") : base::hex(id); };
  return a.directory + " belongs to cluster " + name(first) + ", and " + b.directory + " to " + name(second);
}

std::optional<std::string> conflict_of_contents(const MemberFiles& a, const MemberFiles& b) {
  for (const auto find :
       {forced_over, different_entries, newer_term_too_early, impossible_revision, copies_went_apart}) {
    if (Clause clause = find(a, b)) return clause;
    if (Clause clause = find(b, a)) return clause;
  }
  return std::nullopt;
}

}  // namespace etcdpp::recovery
