#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/recovery/choice.h>
#include <etcdpp/recovery/survey.h>

namespace etcdpp::recovery {

/// A starting point (a database, or the first entry of the log) and the entries that follow it without a gap. Every state between the two
/// ends of a way can be restored.
struct Way {
  /// Empty if the way begins with the first entry.
  std::optional<DatabaseChoice> database;
  /// The last entry that the database has applied, and its revision.
  Place begin;
  std::int64_t revision = 1;
  std::vector<LogPart> parts;

  raft::Index end() const { return parts.empty() ? begin.index : parts.back().last; }
};

/// Returns all ways through these files, sorted by their starting points. This function is pure.
///
/// If two logs contradict each other, the log that an election of raft would prefer wins. Outside the range of that log, an entry is
/// used only if a member knew it to be committed. A database is not continued with the log of another history (lineage.h).
/// Damaged databases, and those of a diverged member, are left out.
std::vector<Way> find_ways(const std::vector<MemberFiles>& members);

/// A sentence for each database of a member that may lack writes which no way reaches: its log is not among the files, or does
/// not continue it. This reads the ends of the logs.
std::vector<std::string> doubts_about_last_writes(base::Env& env, const std::vector<MemberFiles>& members);

}  // namespace etcdpp::recovery
