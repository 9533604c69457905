#include <algorithm>

#include <fmt/format.h>

#include "rules.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

/// `--cluster` would fail at a learner, and at a member that does not answer.
base::ShellCommand hash_command(const ClusterReport& report) {
  std::vector<std::string> endpoints;
  for (const MemberAnswer& answer : report.members)
    if (answer.status && !answer.member.islearner()) endpoints.push_back(answer.endpoint);
  return report.command_at(endpoints).word("endpoint").word("hashkv");
}

/// The name of the member or, if a command could mistake that, its id.
std::string argument_for(const ClusterReport& report, const MemberAnswer& answer) {
  const std::string& name = answer.member.name();
  const bool ambiguous = name.empty() || name.starts_with('-') || !base::fits_an_argument(name) ||
                         std::ranges::any_of(report.members, [&](const MemberAnswer& other) {
                           return &other != &answer && (other.member.name() == name || hex(other.member.id()) == name);
                         });
  return ambiguous ? hex(answer.member.id()) : name;
}

Finding wrong_keys(const ClusterReport& report, const MemberAnswer& answer) {
  const std::uint64_t id = answer.member.id();
  Finding finding{
      "keys-differ",
      {answer.subject()},
      fmt::format("The keys of {} differ from those of a majority, {}. ", answer.title(),
                  answer.diverged() ? "so it refuses all clients" : "and it still serves them to its clients")};
  const bool refills = answer.metrics.knows_repairs;
  const bool gives_snapshot = answer.status && !answer.without_login;
  finding.what +=
      fmt::format("It may have writes that the others lack, so {}. Then {}.",
                  gives_snapshot ? "save its keys" : "keep a copy of its data directory",
                  refills ? "have the leader refill it" : "replace it, and start it with an empty data directory");
  const base::ShellCommand cure =
      report.command(id).word("member").word(refills ? "repair" : "replace").word(argument_for(report, answer));
  const base::ShellCommand first =
      gives_snapshot
          ? report.command_at({answer.endpoint}).word("snapshot").word("save").word("diverged-" + hex(id) + ".db")
      : refills ? hash_command(report)
                : base::ShellCommand(cure).word("--dry-run");
  return with_commands(std::move(finding), {first, cure}, report.obstacle_to_replacement(answer));
}

Finding corruption_alarm(const ClusterReport& report, std::uint64_t named) {
  const MemberAnswer* const member = report.find(named);
  Finding finding{"alarm-corrupt", member ? std::vector{member->subject()} : std::vector<std::string>(),
                  fmt::format("The alarm CORRUPT names {}, so the cluster refuses writes. ",
                              member ? member->title() : "no current member")};
  const base::ShellCommand disarm = report.command().word("alarm").word("disarm");
  // The leader's periodic check believes the leader, so the alarm may name a member whose keys are right.
  if (report.dissent().undecided ||
      std::ranges::any_of(report.members, [&](const MemberAnswer& answer) { return report.has_wrong_keys(answer); })) {
    finding.what += "Repair the members whose keys differ, and run `status` again.";
    return finding;
  }
  if (report.hashes_compared()) {
    finding.what += "But the keys of all voting members are equal now. Clear the alarm.";
    return with_commands(std::move(finding), {disarm}, report.obstacle_to_changes());
  }
  finding.what +=
      "The keys of all voting members could not be compared. If their hashes are equal, clear the alarm with `alarm "
      "disarm`. Otherwise stop and replace the member that differs from a majority.";
  return with_commands(std::move(finding), {hash_command(report)}, std::nullopt);
}

}  // namespace

void diagnose_keys(const ClusterReport& report, Findings& found) {
  for (const MemberAnswer& answer : report.members)
    if (report.has_wrong_keys(answer) && !answer.metrics.shadow) found.push_back(wrong_keys(report, answer));
  if (report.dissent().undecided)
    found.push_back({"keys-undecided",
                     {},
                     "The keys of the members differ, and no majority of them is equal. Find out which members are "
                     "right, and replace the others.",
                     {hash_command(report).text()}});
  for (const etcdserverpb::AlarmMember& alarm : report.alarms)
    if (alarm.alarm() == etcdserverpb::CORRUPT) found.push_back(corruption_alarm(report, alarm.memberid()));
}

}  // namespace etcdpp::ctl
