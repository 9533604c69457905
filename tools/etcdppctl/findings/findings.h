#pragma once

#include <string>
#include <vector>

#include "reports/cluster_report.h"

namespace etcdpp::ctl {

/// What is wrong with a cluster, in the order of kFindingIds. `status`, `top` and `ui` show this.
///
/// The function does no I/O, and a finding states only what the report proves. A destructive command is suggested only
/// if it is necessary, and always after one that saves or previews what would be lost.
std::vector<Finding> findings_of(const ClusterReport& report);

/// Informational sentences: which checks were skipped and why, recent repairs, and the state of the archive.
std::vector<std::string> notes_of(const ClusterReport& report);

}  // namespace etcdpp::ctl
