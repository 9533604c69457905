#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/recovery/history.h>
#include <etcdpp/recovery/past_state.h>

#include "restored_commands.h"

namespace etcdpp::ctl {

/// What `restore` has found, used and written. All texts are whole sentences.
struct PastReport {
  recovery::History history{};
  /// The restored state. Empty if a dry run was asked for no certain one.
  std::optional<recovery::PastPoint> point{};
  /// The moment that --to-time or --latest has chosen.
  std::optional<wal::Moment> moment{};
  /// Only a dry run finds out what else could be restored.
  std::vector<recovery::RevisionRange> ranges{};
  /// About snapshots that may not belong to the logs.
  std::vector<std::string> doubts{};
  bool dry_run = false;
  std::string directory{};
  /// What was restored, and how to go on.
  std::string start{};
  CommandsAfterRestore commands{};
  /// The id of the life in the archive, if one was used.
  std::string timeline{};

  /// A row for each source, with the columns kPastHeadings.
  std::vector<std::vector<std::string>> rows() const;
  /// From what the state was made.
  std::vector<std::string> reasons() const;
  /// What the operator should know about it, and what was left out.
  std::vector<std::string> notes() const;
};

inline const std::vector<std::string> kPastHeadings{"SOURCE", "FIRST INDEX", "LAST INDEX", "DATABASES"};

/// Everything but the table.
std::string past_text(const PastReport& report);

}  // namespace etcdpp::ctl
