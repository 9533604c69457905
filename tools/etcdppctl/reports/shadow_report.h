#pragma once

#include <string>

#include "cluster_report.h"

namespace etcdpp::ctl {

/// A few sentences about a member that runs with --shadow: its role, and what its comparisons have found.
std::string shadow_summary(const MemberAnswer& shadow);

/// The output of `shadow report`, for people and for programs. `shadow` is one of the report's members.
std::string shadow_report_text(const ClusterReport& report, const MemberAnswer& shadow);
std::string shadow_report_json(const ClusterReport& report, const MemberAnswer& shadow);

}  // namespace etcdpp::ctl
