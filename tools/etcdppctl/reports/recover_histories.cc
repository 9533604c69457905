#include "recover_histories.h"

#include <algorithm>
#include <utility>

#include <etcdpp/recovery/containment.h>

#include "recover_state.h"

namespace etcdpp::ctl {
namespace {

using Standing = FoundHistory::Standing;

/// The survey that `recover` makes of only these directories.
std::vector<recovery::MemberFiles> survey_of_history(const std::vector<recovery::MemberFiles>& members,
                                                     const std::vector<std::size_t>& history) {
  std::vector<recovery::MemberFiles> part;
  for (const std::size_t member : history) {
    part.push_back(members[member]);
    part.back().history = 0;
  }
  return part;
}

/// Compares another history with the chosen one. `file` is a free name for its state.
base::Result<Standing> standing_of(const RecoverReport& report, const FoundHistory& other, const std::string& snapshot,
                                   const std::string& file, base::ProgressBar& progress) {
  const recovery::Choice& chosen = report.choice;
  if (chosen.borrowed && std::ranges::binary_search(other.members, chosen.database->member) &&
      other.reach == report.members[chosen.database->member].databases[chosen.database->database].place())
    return Standing::kChosen;

  const std::vector<recovery::MemberFiles> part = survey_of_history(report.members, other.members);
  auto choice = recovery::choose(part);
  if (!choice || choice->salvage) {
    // The entries of term 1 only name the first members.
    const auto& log = part.front().log;
    const bool has_entries = log && log->end().value_or(recovery::Place{}).term > 1;
    return !has_entries && other.reach <= chosen.end ? Standing::kWreck : Standing::kUnproven;
  }

  const auto compare = [&]() -> base::Result<Standing> {
    base::Env& env = base::posix_env();
    ETCDPP_ASSIGN(const Rebuilt rebuilt, rebuild_state(part, *choice, file, progress));
    ETCDPP_ASSIGN(const recovery::Containment found, recovery::containment(env, snapshot, file, progress));
    ETCDPP_TRY(env.remove(file));
    if (found == recovery::Containment::kDifferent) return Standing::kDifferent;
    if (found == recovery::Containment::kUnknown) return Standing::kUnproven;
    return rebuilt.not_applied || choice->newest > choice->end ? Standing::kPartlyContained : Standing::kContained;
  };
  auto standing = compare();
  if (!standing && !is_fault_of_this_machine(standing.error())) return Standing::kUnproven;
  return standing;
}

}  // namespace

std::vector<FoundHistory> found_histories(const std::vector<recovery::MemberFiles>& members,
                                          const recovery::Lineage& lineage) {
  std::vector<FoundHistory> histories;
  for (const std::vector<std::size_t>& directories : lineage.histories) {
    FoundHistory history{.members = directories};
    history.recoverable = recovery::choose(survey_of_history(members, directories)).has_value();
    for (const std::size_t member : directories) {
      const recovery::MemberFiles& files = members[member];
      history.reach = std::max(history.reach, files.reach());
      for (const recovery::DatabaseFacts& database : files.databases)
        history.revision = std::max(history.revision, database.state.revision);
      if (!files.log) continue;
      history.restored |= files.log->begins_with_restore();
      history.forced |= std::ranges::any_of(files.log->changes, &recovery::MemberChange::forced);
    }
    histories.push_back(std::move(history));
  }
  return histories;
}

base::Result<> weigh_other_histories(RecoverReport& report, const std::string& snapshot, base::ProgressBar& progress) {
  const std::size_t chosen = report.members[report.choice.member].history;
  if (chosen == recovery::MemberFiles::kBlank) return {};
  report.histories[chosen].standing = Standing::kChosen;
  const std::string ours = recovery::directory_names(report.members, report.histories[chosen].members);
  const bool restored = report.histories[chosen].restored;
  const bool stands_alone = recovery::completeness(report.members, report.choice).enough();
  for (std::size_t i = 0; i < report.histories.size(); ++i) {
    if (i == chosen) continue;
    FoundHistory& other = report.histories[i];
    const std::string file = snapshot + "." + std::to_string(i);
    ETCDPP_ASSIGN(other.standing, standing_of(report, other, snapshot, file, progress));
    const std::string theirs = recovery::directory_names(report.members, other.members);
    if (other.standing == Standing::kDifferent) {
      report.conflicts.push_back("the keys of " + theirs + " are no earlier state of those of " + ours);
    } else if (other.standing == Standing::kUnproven && other.recoverable &&
               ((other.restored && !restored) || !stands_alone)) {
      report.conflicts.push_back("neither an entry nor the keys show that " + ours + " came after " + theirs +
                                 ", and a restored cluster has the same ids as before");
    }
  }
  return {};
}

}  // namespace etcdpp::ctl
