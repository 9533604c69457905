#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "rules.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

/// A follower that is further behind than this may soon need the whole database.
constexpr std::uint64_t kFarBehind = 5000;

void diagnose_service(const ClusterReport& report, const MemberAnswer& answer, Findings& found) {
  const etcdserverpb::StatusResponse& status = *answer.status;
  const auto add = [&](FindingId id, const std::string& words) {
    found.push_back({id, {answer.subject()}, answer.title() + " " + words});
  };
  const bool explained = status.leader() != report.leader() || answer.diverged() || lack_of_room(status) ||
                         (report.answering_voters() < report.needed() && !report.shows_majority());
  if (!explained && !answer.read_error.value_or("").empty())
    add("no-read", "does not serve a linearizable read: " + *answer.read_error +
                       ". Look at its log, its disk, and its connections to the other members.");
  if (answer.obstacle != Obstacle::kNone && !(shows_a_process(answer.obstacle) && is_about_access(answer.obstacle)))
    add("wrong-client-url", fmt::format("answers at {}, but not where it tells clients to find it: {}. Check its "
                                        "--advertise-client-urls.",
                                        answer.endpoint, answer.error));
  for (const std::string& error : status.errors())
    if (!alarm_in(error) && !error.contains(kDivergedError) && !is_about_room(error) &&
        !(status.leader() == 0 && error.contains("no leader")))
      add("member-error", "reports: " + error + ".");
}

void diagnose_progress(const ClusterReport& report, const MemberAnswer& answer, Findings& found) {
  const etcdserverpb::StatusResponse& status = *answer.status;
  std::uint64_t newest = 0;
  for (const MemberAnswer& other : report.members)
    if (other.status) newest = std::max(newest, other.status->raftindex());
  const std::uint64_t behind = newest - std::min(newest, status.raftappliedindex());
  if (behind > kFarBehind && !lack_of_room(status))
    found.push_back({"member-behind",
                     {answer.subject()},
                     fmt::format("{} is {} entries behind. {}", answer.title(), behind,
                                 answer.metrics.installs_snapshot ? "It is installing the leader's database, so wait."
                                                                  : "Look at its disk and its network.")});
  // The leader promotes a learner that has nine tenths of its log.
  if (status.islearner() && !answer.is_shadow() && status.leader() != 0 && behind < kFarBehind / 10 &&
      behind <= newest / 10 && !report.has_wrong_keys(answer) && report.lists_members())
    found.push_back(with_commands({"learner-ready",
                                   {answer.subject()},
                                   answer.title() + " is a learner and has caught up. It votes when it is promoted."},
                                  {report.command().word("member").word("promote").word(hex(answer.member.id()))},
                                  report.obstacle_to_changes()));
}

void diagnose_descriptors(const MemberAnswer& answer, Findings& found) {
  const ScrapedMetrics& metrics = answer.metrics;
  if (metrics.max_descriptors <= 0 || metrics.open_descriptors < metrics.max_descriptors - metrics.max_descriptors / 10)
    return;
  found.push_back({"few-descriptors",
                   {answer.subject()},
                   fmt::format("{} uses {} of its {} file descriptors, and at the limit it takes no connections. Raise "
                               "the limit (LimitNOFILE), or find the client that keeps so many open.",
                               answer.title(), metrics.open_descriptors, metrics.max_descriptors)});
}

void diagnose_member_lists(const ClusterReport& report, Findings& found) {
  // In a split cluster, the operator must choose which list is right.
  if (find_split(report)) return;
  std::map<std::uint64_t, bool> newest;
  for (const MemberAnswer& answer : report.members) newest[answer.member.id()] = answer.member.islearner();
  for (const MemberAnswer& answer : report.members)
    if (answer.known_members().value_or(newest) != newest)
      found.push_back({"member-lists-differ",
                       {answer.subject()},
                       answer.title() +
                           " has a member list that differs from the one above. If it is connected and does not "
                           "catch up, stop and replace it, because it calculates the quorum differently."});
}

void diagnose_versions(const ClusterReport& report, Findings& found) {
  std::set<std::string> versions;
  std::optional<std::string> target;
  for (const MemberAnswer& answer : report.members) {
    if (!answer.status || answer.is_shadow()) continue;
    versions.insert(answer.status->version());
    if (answer.status->downgradeinfo().enabled()) target = answer.status->downgradeinfo().targetversion();
  }
  if (target)
    found.push_back(with_commands({"downgrade-enabled",
                                   {},
                                   "The cluster is prepared for members of version " + *target +
                                       ". If you do not want to replace members by older ones, cancel that."},
                                  {report.command().word("downgrade").word("cancel")}, report.obstacle_to_changes()));
  // Patch versions have the same features, and releases of etcdpp report different ones.
  std::set<std::string> minor_versions;
  for (const std::string& version : versions)
    minor_versions.insert(version.substr(0, version.find('.', version.find('.') + 1)));
  if (minor_versions.size() > 1)
    found.push_back({"versions-differ",
                     {},
                     fmt::format("The members have different versions: {}. That is allowed while you upgrade one after "
                                 "the other.",
                                 fmt::join(versions, ", "))});
}

}  // namespace

void diagnose_members(const ClusterReport& report, Findings& found) {
  for (const MemberAnswer& answer : report.members) {
    diagnose_descriptors(answer, found);
    if (!answer.status || answer.files_deleted()) continue;
    diagnose_service(report, answer, found);
    diagnose_progress(report, answer, found);
  }
  diagnose_member_lists(report, found);
  diagnose_versions(report, found);
}

}  // namespace etcdpp::ctl
