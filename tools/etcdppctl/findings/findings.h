#pragma once

#include <string>
#include <vector>

#include "reports/cluster_report.h"

namespace etcdpp::ctl {

/// What is wrong with a cluster, in the order of kFindingIds. `status`, `top` and `ui` show this.
///
/// It is pure: the same answers give the same findings. A finding says only what the answers show. A command that
/// destroys something is offered only if they show that it is needed, and follows one that saves or shows what goes.
std::vector<Finding> findings_of(const ClusterReport& report);

/// What an examination has not checked, and why, in whole sentences.
std::vector<std::string> notes_of(const ClusterReport& report);

}  // namespace etcdpp::ctl
