#include "cluster_report.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/human_bytes.h>
#include <etcdpp/state/disk_space.h>
#include <etcdpp/state/errc.h>

#include "runbook.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

namespace pb = etcdserverpb;

/// Members that must be equal, by what they have.
using MembersByValue = std::map<std::int64_t, std::vector<std::uint64_t>>;

void count_votes(const MembersByValue& groups, std::size_t majority, Dissent& dissent) {
  if (groups.size() < 2) return;
  const auto winner = std::ranges::max_element(groups, {}, [](const auto& group) { return group.second.size(); });
  if (winner->second.size() < majority) {
    dissent.undecided = true;
    return;
  }
  for (const auto& [value, ids] : groups)
    if (value != winner->first) dissent.outvoted.insert(dissent.outvoted.end(), ids.begin(), ids.end());
}

}  // namespace

std::string MemberAnswer::role() const {
  if (hidden() || (!status && speaks() && !diverged())) return "unknown";
  if (is_unlocated_shadow() && obstacle != Obstacle::kRefused && obstacle != Obstacle::kSilent) return "unknown";
  if (diverged()) return "diverged";
  if (!status) return member.name().empty() && member.id() != 0 ? "not started" : "no answer";
  if (status->islearner()) return is_shadow() ? "shadow" : "learner";
  if (status->leader() == 0) return "no leader";
  return status->leader() == member.id() ? "leader" : "follower";
}

std::string MemberAnswer::title() const {
  return member.name().empty() && endpoint.empty() ? "Member " + subject() : subject();
}

std::string MemberAnswer::subject() const {
  if (!member.name().empty()) return member.name();
  return endpoint.empty() ? hex(member.id()) : endpoint;
}

bool MemberAnswer::hidden() const { return !speaks() && (obstacle == Obstacle::kOtherMember || obstacle == Obstacle::kOtherCluster); }

std::optional<std::map<std::uint64_t, bool>> MemberAnswer::known_members() const {
  if (!members) return std::nullopt;
  std::map<std::uint64_t, bool> known;
  for (const pb::Member& one : members->members()) known[one.id()] = one.islearner();
  return known;
}

bool MemberAnswer::diverged() const {
  return metrics.diverged || (status && std::ranges::any_of(status->errors(), [](const std::string& text) { return text.contains(kDivergedError); }));
}

bool MemberAnswer::files_deleted() const {
  const std::string text = make_error_code(server::Errc::kFilesDeleted).message();
  return metrics.files_deleted || (status && std::ranges::count(status->errors(), text) != 0);
}

bool is_about_room(const std::string& error) { return error.starts_with(base::wire_texts::kPrefix) && error.contains(server::kFreeSpaceText); }

std::optional<std::string> lack_of_room(const pb::StatusResponse& status) {
  const auto error = std::ranges::find_if(status.errors(), is_about_room);
  if (error == status.errors().end()) return std::nullopt;
  return error->substr(error->find(' ') + 1);
}

bool refuses_puts(const pb::StatusResponse& status) { return lack_of_room(status).value_or("").contains(server::kClusterRefusesText); }

bool MemberAnswer::serves() const {
  return status && !member.islearner() && status->leader() != 0 && !diverged() && !files_deleted() && read_error.value_or("").empty();
}

std::string size_text(std::int64_t bytes) { return base::human_bytes(static_cast<std::uint64_t>(std::max<std::int64_t>(bytes, 0))); }

std::optional<pb::AlarmMember> alarm_in(const std::string& error) {
  pb::AlarmMember alarm;
  if (error.contains("alarm:NOSPACE")) alarm.set_alarm(pb::NOSPACE);
  else if (error.contains("alarm:CORRUPT")) alarm.set_alarm(pb::CORRUPT);
  else return std::nullopt;
  constexpr std::string_view kId = "memberID:";
  if (error.starts_with(kId)) alarm.set_memberid(std::strtoull(error.c_str() + kId.size(), nullptr, 10));
  return alarm;
}

std::vector<MemberAnswer> ClusterReport::lines() const {
  if (!members.empty()) return members;
  std::vector<MemberAnswer> lines;
  for (const EndpointAnswer& answer : given) {
    lines.push_back({answer});
    if (answer.status) lines.back().member.set_id(answer.status->header().member_id());
  }
  return lines;
}

std::vector<std::vector<std::string>> ClusterReport::rows() const {
  std::vector<std::vector<std::string>> rows;
  for (const MemberAnswer& answer : lines()) {
    std::vector<std::string> row{members.empty() ? "-" : base::printable(answer.member.name()), answer.member.id() == 0 ? "-" : hex(answer.member.id()),
                                 base::printable(answer.endpoint), answer.role()};
    if (answer.status) {
      const pb::StatusResponse& status = *answer.status;
      const auto milliseconds = std::chrono::duration_cast<std::chrono::milliseconds>(answer.took);
      row.insert(row.end(), {base::printable(status.version()), size_text(status.dbsize()), size_text(status.dbsizeinuse()), std::to_string(status.raftappliedindex()),
                             go_duration(std::max(milliseconds, std::chrono::milliseconds(1))), answer.metrics.program.empty() ? "unknown" : answer.metrics.program});
      if (!answer.metrics.release.empty()) row.push_back(base::printable(answer.metrics.release));
    }
    row.resize(kReportHeadings.size(), "-");
    rows.push_back(std::move(row));
  }
  return rows;
}

const MemberAnswer* ClusterReport::find(std::uint64_t id) const {
  const auto found = std::ranges::find(members, id, [](const MemberAnswer& answer) { return answer.member.id(); });
  return found == members.end() ? nullptr : &*found;
}

std::size_t ClusterReport::voters() const {
  return static_cast<std::size_t>(std::ranges::count_if(members, [](const MemberAnswer& answer) { return !answer.member.islearner(); }));
}

std::size_t ClusterReport::answering_voters(std::uint64_t left_out) const {
  return static_cast<std::size_t>(std::ranges::count_if(members, [left_out](const MemberAnswer& answer) {
    return answer.status && !answer.member.islearner() && !answer.files_deleted() && answer.member.id() != left_out;
  }));
}

const MemberAnswer* ClusterReport::listener_of(const MemberAnswer& answer) const {
  const MemberAnswer* listener = nullptr;
  // For etcd, a frozen member stays active.
  const auto credible = [&](const MemberAnswer& other) { return other.metrics.has_diagnostics || answer.obstacle != Obstacle::kSilent; };
  for (const MemberAnswer& other : members)
    if (other.metrics.hears(answer.member.id()) && credible(other) && (!listener || other.metrics.leads)) listener = &other;
  return listener;
}

bool ClusterReport::runs(const MemberAnswer& answer) const {
  if (answer.speaks() || shows_a_process(answer.obstacle) || listener_of(answer)) return true;
  return std::ranges::any_of(members, [&](const MemberAnswer& other) {
    const auto peer = other.metrics.peers.find(answer.member.id());
    return peer != other.metrics.peers.end() && shows_a_process(peer->second.obstacle);
  });
}

bool ClusterReport::shows_majority() const {
  if (std::ranges::none_of(members, [](const MemberAnswer& answer) { return answer.read_error.has_value(); })) return std::ranges::any_of(members, &MemberAnswer::has_leader);
  return std::ranges::any_of(members, [](const MemberAnswer& answer) { return answer.read_error == ""; });
}

bool ClusterReport::has_alarm(pb::AlarmType type) const { return std::ranges::find(alarms, type, &pb::AlarmMember::alarm) != alarms.end(); }

std::uint64_t ClusterReport::leader() const {
  const pb::StatusResponse* newest = nullptr;
  for (const MemberAnswer& answer : members)
    if (answer.status && answer.status->leader() != 0 && (!newest || answer.status->raftterm() > newest->raftterm())) newest = &*answer.status;
  if (newest) return newest->leader();
  const auto leading = std::ranges::find_if(members, [](const MemberAnswer& answer) { return !answer.status && answer.metrics.leads; });
  return leading == members.end() ? 0 : leading->member.id();
}

Dissent ClusterReport::dissent() const {
  std::map<std::int64_t, MembersByValue> hashes;      // by the compact revision
  std::map<std::uint64_t, MembersByValue> revisions;  // by the applied index
  for (const MemberAnswer& answer : members) {
    if (answer.hash) hashes[answer.hash->compact_revision()][answer.hash->hash()].push_back(answer.member.id());
    if (answer.status && answer.steady) revisions[answer.status->raftappliedindex()][answer.status->header().revision()].push_back(answer.member.id());
  }
  Dissent dissent;
  for (const auto& [compacted, groups] : hashes) count_votes(groups, needed(), dissent);
  for (const auto& [index, groups] : revisions) count_votes(groups, members.size() / 2 + 1, dissent);
  return dissent;
}

bool ClusterReport::has_wrong_keys(const MemberAnswer& answer) const {
  const std::vector<std::uint64_t> outvoted = dissent().outvoted;
  return answer.diverged() || std::ranges::find(outvoted, answer.member.id()) != outvoted.end();
}

bool ClusterReport::hashes_compared() const {
  std::set<std::int64_t> compactions;
  for (const MemberAnswer& answer : members) {
    if (answer.member.islearner()) continue;
    if (!answer.hash) return false;
    compactions.insert(answer.hash->compact_revision());
  }
  return compactions.size() == 1;
}

bool ClusterReport::unsettled() const {
  for (const MemberAnswer& one : members) {
    for (const MemberAnswer& other : members) {
      if (!one.status || !other.status) continue;
      if (one.status->leader() != other.status->leader()) return true;
      if (one.members && other.members && one.known_members() != other.known_members()) return true;
      if (one.status->raftappliedindex() == other.status->raftappliedindex() && one.status->header().revision() != other.status->header().revision()) return true;
    }
  }
  const Dissent found = dissent();
  return found.undecided || !found.outvoted.empty();
}

std::vector<std::string> ClusterReport::serving_endpoints(std::uint64_t left_out) const {
  std::vector<std::string> endpoints;
  for (const MemberAnswer& answer : members)
    if (answer.serves() && answer.member.id() != left_out) endpoints.insert(answer.member.id() == leader() ? endpoints.begin() : endpoints.end(), answer.endpoint);
  return endpoints;
}

base::ShellCommand ClusterReport::command(std::uint64_t left_out) const {
  // A client passes over an endpoint that does not answer, but not over one that refuses.
  const bool fit = std::ranges::all_of(given, [&](const EndpointAnswer& answer) {
    if (!answer.status) return is_silence(answer.obstacle) || answer.obstacle == Obstacle::kNameNotFound;
    const MemberAnswer* const member = find(answer.status->header().member_id());
    return answer.status->header().cluster_id() == cluster_id && member && member->serves() && member->member.id() != left_out;
  });
  return command_at(fit ? std::vector<std::string>() : serving_endpoints(left_out));
}

const Finding* ClusterReport::standstill() const {
  const auto found = std::ranges::find_if(findings, [](const Finding& one) { return one.id == "no-majority" || one.id == "no-leader"; });
  return found == findings.end() ? nullptr : &*found;
}

std::string findings_text(const ClusterReport& report) {
  std::string text;
  for (const std::string& note : report.notes) text += "\n" + base::printable(note) + "\n";
  if (report.findings.empty()) return text + "\nThe cluster is well.\n";
  for (std::size_t i = 0; i < report.findings.size(); ++i) {
    text += "\n" + std::to_string(i + 1) + ". " + base::printable(report.findings[i].what) + "\n";
    for (const std::string& command : report.findings[i].commands) text += "     " + command + "\n";
    text += "   Runbook: " + runbook_of(report.findings[i].id) + "\n";
  }
  return text;
}

}  // namespace etcdpp::ctl
