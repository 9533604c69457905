#pragma once

#include <string>

#include "reports/cluster_report.h"
#include "system/failure.h"

namespace etcdpp::ctl {

/// The member that the user means by this name, or by this id in hexadecimal.
Outcome<const MemberAnswer*> find_member(const ClusterReport& report, const std::string& wanted);

}  // namespace etcdpp::ctl
