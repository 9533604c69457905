#pragma once

#include <cstdint>
#include <string>

#include "cluster_report.h"

namespace etcdpp::ctl {

/// A few sentences about a member that runs with --shadow: its role, and what its comparisons have found.
std::string shadow_summary(const MemberAnswer& shadow);

/// The highest Raft index that a member of the report knows to be committed.
std::uint64_t committed_index(const ClusterReport& report);
/// A clause that says why the shadow is not current, or an empty text. It is current if it hears the leader, has
/// applied `awaited_index`, and is not far behind by the measure of `status`.
std::string shadow_lag(const ClusterReport& report, const MemberAnswer& shadow, std::uint64_t awaited_index);

/// The output of `shadow report`, for people and for programs. `shadow` is one of the report's members.
std::string shadow_report_text(const ClusterReport& report, const MemberAnswer& shadow, const std::string& lag);
std::string shadow_report_json(const ClusterReport& report, const MemberAnswer& shadow, const std::string& lag);

}  // namespace etcdpp::ctl
