#include <etcdpp/recovery/lineage.h>

#include <algorithm>
#include <functional>
#include <numeric>
#include <set>
#include <utility>

#include <etcdpp/recovery/errc.h>

#include "conflict.h"

namespace etcdpp::recovery {

namespace {

using Directories = std::vector<std::size_t>;
using Pairs = std::set<std::pair<std::size_t, std::size_t>>;

bool holds_nothing(const MemberFiles& files) {
  const auto has_request = [](const TermRun& run) {
    return std::ranges::any_of(run.checksums, [](std::uint32_t checksum) { return checksum != 0; });
  };
  const auto may_have_keys = [](const DatabaseFacts& database) {
    return database.state.revision > 1 || !database.state.damage.empty();
  };
  return files.unreadable.empty() && std::ranges::none_of(files.databases, may_have_keys) &&
         (!files.log || (files.log->damage.empty() && std::ranges::none_of(files.log->runs, has_request)));
}

/// The index of the last request that the member knew to be committed, or 0.
raft::Index last_committed_request(const MemberFiles& files) {
  const std::vector<TermRun> runs = committed_runs(files);
  for (auto run = runs.rbegin(); run != runs.rend(); ++run)
    for (raft::Index end = run->last + 1; end > run->first; --end)
      if (files.log->checksum_of(end - 1) != 0) return end - 1;
  return 0;
}

/// Whether `later` has the last committed request of `earlier`, or one of its later requests.
bool continues_log(const MemberFiles& later, const MemberFiles& earlier) {
  if (!later.log || !earlier.log) return false;
  // A database may have gone its own way after the end of its log, and `later` has no entries that far.
  if (earlier.reach() > earlier.log->end().value_or(Place{}) && earlier.reach() > later.reach()) return false;
  const raft::Index from = last_committed_request(earlier);
  for (const TermRun& mine : later.log->runs) {
    for (const TermRun& other : earlier.log->runs) {
      if (mine.term != other.term) continue;
      const raft::Index end = std::min(mine.first + mine.checksums.size(), other.first + other.checksums.size());
      for (raft::Index index = std::max({from, mine.first, other.first}); index < end; ++index) {
        const std::uint32_t checksum = mine.checksums[index - mine.first];
        if (checksum != 0 && checksum == other.checksums[index - other.first]) return true;
      }
    }
  }
  return false;
}

/// The directory `last`, and all of the candidates that lead to it.
Directories history_up_to(const std::vector<MemberFiles>& members, std::size_t last, const Directories& candidates,
                          const Pairs& conflicts) {
  Directories history{last};
  for (std::size_t next = 0; next < history.size(); ++next) {
    for (const std::size_t candidate : candidates) {
      const auto excludes = [&](std::size_t member) {
        return member == candidate || conflicts.contains({std::min(member, candidate), std::max(member, candidate)});
      };
      if (std::ranges::none_of(history, excludes) && continues_log(members[history[next]], members[candidate]))
        history.push_back(candidate);
    }
  }
  std::ranges::sort(history);
  return history;
}

}  // namespace

Lineage find_lineage(const std::vector<MemberFiles>& members) {
  Directories filled(members.size());
  std::iota(filled.begin(), filled.end(), std::size_t{0});
  std::erase_if(filled, [&](std::size_t member) { return holds_nothing(members[member]); });

  Lineage lineage;
  Pairs conflicts;
  for (const std::size_t b : filled) {
    for (const std::size_t a : filled) {
      if (a >= b) break;
      auto why = has_ids(members[a]) && has_ids(members[b]) ? conflict_of_ids(members[a], members[b]) : std::nullopt;
      if (!why) why = conflict_of_contents(members[a], members[b]);
      if (!why) continue;
      conflicts.emplace(a, b);
      lineage.conflicts.push_back(*std::move(why));
    }
  }

  std::ranges::stable_sort(filled, std::greater(), [&](std::size_t member) { return members[member].reach(); });
  std::set<std::size_t> placed;
  for (const std::size_t last : filled) {
    if (placed.contains(last)) continue;
    Directories history = history_up_to(members, last, filled, conflicts);
    placed.insert(history.begin(), history.end());
    // A directory whose database is ahead of its log comes early, and may be continued by a later one.
    std::erase_if(lineage.histories, [&](const Directories& part) { return std::ranges::includes(history, part); });
    lineage.histories.push_back(std::move(history));
  }
  std::ranges::stable_sort(lineage.histories, std::greater(), [&](const Directories& history) {
    Place reach;
    for (const std::size_t member : history) reach = std::max(reach, members[member].reach());
    return reach;
  });
  return lineage;
}

std::vector<std::string> doubts_about_history(const std::vector<MemberFiles>& members) {
  std::vector<Directories> histories = find_lineage(members).histories;
  std::erase_if(histories, [&](const Directories& history) { return !members[history.front()].log; });
  std::vector<std::string> doubts;
  for (std::size_t i = 1; i < histories.size(); ++i)
    doubts.push_back("No entry proves that the log in " + directory_names(members, histories.front()) +
                     " continues the one in " + directory_names(members, histories[i]) +
                     ". If the cluster was restored or forced between them, they are two histories with the same ids; "
                     "then name only the files of one.");
  return doubts;
}

std::string directory_names(const std::vector<MemberFiles>& members, const std::vector<std::size_t>& history) {
  std::string names;
  for (std::size_t i = 0; i < history.size(); ++i) {
    if (i > 0) names += i + 1 == history.size() ? " and " : ", ";
    names += members[history[i]].directory;
  }
  return names;
}

base::Result<> check_one_cluster(const std::vector<MemberFiles>& members) {
  for (std::size_t b = 1; b < members.size(); ++b) {
    auto why = conflict_of_ids(members.front(), members[b]);
    for (std::size_t a = 0; a < b && !why; ++a) why = conflict_of_contents(members[a], members[b]);
    if (why)
      return base::Error(Errc::kOtherCluster, *why + "; name only the directories of the cluster that you want back");
  }
  return {};
}

}  // namespace etcdpp::recovery
