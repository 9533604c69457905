#pragma once

#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/inspect/start_verdict.h>
#include <etcdpp/repair/finding.h>

#include "member_files.h"

/// What a StartVerdict says about the repairs of a member: those that were, and the one that would come.
namespace etcdpp::inspect {

/// The report of a directory in which a repair has set files aside. Any other directory has none.
std::optional<StartVerdict::Remark> report_in(base::Env& env, const std::string& directory);

/// The newest few repairs whose files are still in a data directory.
std::vector<StartVerdict::Remark> past_repairs(base::Env& env, const std::string& data_dir);

struct RepairForecast {
  bool repairs = false;
  /// How, or why not. It may be empty.
  std::string what{};
};
/// What a start with the default flags does after this finding. It asks the same functions as that start.
RepairForecast forecast_repair(base::Env& env, const MemberFiles& files, const std::string& wal_dir,
                               repair::Finding::Kind finding);

}  // namespace etcdpp::inspect
