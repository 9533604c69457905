#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "reports/cluster_report.h"

/// The rules of findings_of(), one for each file of this folder. Each adds what it finds, in any order. If no endpoint
/// has told the members, `members` of the report has those that the pages /metrics name.
namespace etcdpp::ctl {

using Findings = std::vector<Finding>;

/// What keeps this program from an address at which something answers: names, TLS, logins, proxies.
void diagnose_access(const ClusterReport& report, Findings& found);
/// Given endpoints that are silent, or are not of this cluster.
void diagnose_endpoints(const ClusterReport& report, Findings& found);
/// Members that do not answer.
void diagnose_absence(const ClusterReport& report, Findings& found);
/// A missing majority or leader, and members that do not follow the leader.
void diagnose_leadership(const ClusterReport& report, Findings& found);
/// Members that run, and cannot reach each other.
void diagnose_links(const ClusterReport& report, Findings& found);
void diagnose_clocks(const ClusterReport& report, Findings& found);
/// What the members say about their own certificates.
void diagnose_certificates(const ClusterReport& report, Findings& found);
/// Members whose keys differ, and the alarm CORRUPT.
void diagnose_keys(const ClusterReport& report, Findings& found);
/// Damaged files, and refills.
void diagnose_repairs(const ClusterReport& report, Findings& found);
void diagnose_disks(const ClusterReport& report, Findings& found);
void diagnose_quota(const ClusterReport& report, Findings& found);
void diagnose_archives(const ClusterReport& report, Findings& found);
/// What else the status of a member shows: its progress, its list of members, its version.
void diagnose_members(const ClusterReport& report, Findings& found);

// The rules share the following.

/// Whether it is a learner that has refused the login, for which no other member had a token.
bool is_lone_learner(const EndpointAnswer& answer);
/// Whether diagnose_access() has a finding for it.
bool is_about_access(Obstacle obstacle);
/// Whether a member reports that nothing listens at this one's peer URL.
bool is_refused_to_peers(const ClusterReport& report, const MemberAnswer& answer);
/// "a", "a and b", "a, b and c".
std::string join_names(const std::vector<std::string>& names);
/// "1m30s". A member may tell any number, so it is kept between 0 and some decades.
std::string format_seconds(std::int64_t seconds);
/// The finding with its commands or, if they cannot run yet, with the reason.
Finding with_commands(Finding finding, const std::vector<base::ShellCommand>& commands,
                      const std::optional<std::string>& obstacle);
/// The commands that remove the history: a dry run, and the real one.
std::vector<base::ShellCommand> make_room_commands(const ClusterReport& report);

}  // namespace etcdpp::ctl
