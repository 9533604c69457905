#include <algorithm>
#include <limits>
#include <optional>
#include <ostream>
#include <thread>
#include <utility>

#include <etcdpp/backend/errc.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/wire_texts.h>

#include "cluster_commands.h"
#include "findings/space.h"
#include "session/cluster_survey.h"
#include "session/printed_command.h"
#include "session/session.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

namespace pb = etcdserverpb;

std::string alarms_text(const std::vector<pb::AlarmMember>& alarms, const ClusterReport& report) {
  std::string names;
  for (const pb::AlarmMember& alarm : alarms) {
    const auto member = std::ranges::find(report.members, alarm.memberid(), [](const MemberAnswer& answer) { return answer.member.id(); });
    names += (names.empty() ? "" : ", ") + (member == report.members.end() ? hex(alarm.memberid()) : member->member.name());
  }
  return names;
}

/// The time after which a compaction counts as stuck, if a disk may be full.
constexpr auto kCompactionLimit = std::chrono::seconds(60);
constexpr auto kCompactionPause = std::chrono::seconds(2);
/// The time that members get to free their old files, and to tell each other.
constexpr auto kRoomLimit = std::chrono::seconds(10);
constexpr auto kRoomPause = std::chrono::milliseconds(200);

/// A defragmentation takes as long as it takes, unless the user has said something else.
client::CallOptions patient(Session& session) { return session.flags.changed("command-timeout") ? session.short_call() : client::CallOptions{}; }

bool is_over_quota(std::int64_t size, const MemberAnswer& answer) { return quota_of(answer) > 0 && size >= quota_of(answer); }

bool is_lack_of_space(const base::Error& error) {
  const std::string text = client::description(error);
  return text.contains(base::wire_texts::kDiskFull) || text.contains(make_error_code(backend::Errc::kNoSpace).message());
}

/// Waits until the members have noticed the new room, and says which of them still lack it.
Outcome<> await_room(Session& session, const ClusterReport& report) {
  const auto until = std::chrono::steady_clock::now() + kRoomLimit;
  for (;; std::this_thread::sleep_for(kRoomPause)) {
    std::string lacking;
    bool refused = false;
    for (const MemberAnswer& answer : report.members) {
      const auto client = session.client_of(answer.endpoint);
      const auto status = client ? (*client)->status({}, session.short_call()) : client.error();
      if (!status) return failed(status.error());
      refused |= refuses_puts(*status);
      if (lack_of_room(*status).value_or("").starts_with("the disk of")) lacking += (lacking.empty() ? "" : ", ") + answer.title();
    }
    if (refused && std::chrono::steady_clock::now() < until) continue;
    if (refused) return fail(kError, "the cluster still refuses puts, because the disks of " + lacking + " are full; free space there, or delete keys and repeat the command");
    if (!lacking.empty()) session.io.out << "The cluster accepts puts, but there is little or no free space on the disks of " << lacking << ".\n";
    return {};
  }
}

/// Defragments a member, unless it is a learner, which refuses that. `answer` gets the status afterwards.
Outcome<> shrink(Session& session, const ClusterReport& report, MemberAnswer& answer) {
  const std::int64_t size_before = answer.status->dbsize();
  const std::string name = answer.title();
  const bool learner = answer.member.islearner();
  const auto client = session.client_of(answer.endpoint);
  if (!client) return failed(client.error());
  // The compaction has ended at the leader. Another member may still be at it, so this goes on while its database shrinks.
  for (std::int64_t in_use = std::numeric_limits<std::int64_t>::max();; std::this_thread::sleep_for(kCompactionPause)) {
    const auto done = learner ? base::Result<pb::DefragmentResponse>() : (*client)->defragment({}, patient(session));
    // A member of etcdpp counts only its present keys against the quota, and fills the free pages of its file first.
    const bool no_room = !done && is_lack_of_space(done.error()) && answer.metrics.program != "etcd";
    if (!done && !no_room)
      return fail(kError, name + " could not be defragmented: " + client::description(done.error()) + "; the alarm stays, so repeat the command when " + name + " is well");
    const auto status = (*client)->status({}, session.short_call());
    if (!status) return failed(status.error());
    answer.status = *status;
    if (no_room) {
      if (status->dbsizeinuse() < std::exchange(in_use, status->dbsizeinuse())) continue;
      session.io.out << "The disk of " << name << " has no room for a smaller copy of its database, so the file keeps its size.\n";
      return {};
    }
    const bool over = is_over_quota(counted_bytes(answer), answer);
    if (!takes_writes(report, counted_bytes(answer), quota_of(answer)) && status->dbsizeinuse() < std::exchange(in_use, status->dbsizeinuse())) continue;
    if (learner) session.io.out << name << " is a learner, and cannot be defragmented. Its database has " << size_text(status->dbsizeinuse()) << " in use.\n";
    else session.io.out << "The database of " << name << " had " << size_text(size_before) << ", and now has " << size_text(status->dbsize()) << ".\n";
    if (!over) return {};
    if (learner && !is_over_quota(status->dbsizeinuse(), answer))
      return fail(kError, "the file of " + name + " is above its quota, so the alarm stays; remove this learner with `" + report.command().word("member").word("remove").word(hex(answer.member.id())).text() +
                              "`, repeat the command, and add the learner again");
    return fail(kError, name + " may have only " + size_text(quota_of(answer)) + ", which its present keys need; the alarm stays, so delete keys, or start the members with a larger --quota-backend-bytes, and repeat the command");
  }
}

/// What the command does besides clearing the alarm.
struct RoomSteps {
  std::optional<std::int64_t> compact_before{};  ///< a revision
  bool defragment = false;
};

/// Without an alarm, the operator wants all that the command can do. With one, the mildest step that ends it is enough.
RoomSteps steps_for(const ClusterReport& report, Remedy remedy) {
  if (report.has_alarm(pb::NOSPACE) && !disks_refuse_puts(report) && remedy <= Remedy::kDefragment) return {.defragment = remedy == Remedy::kDefragment};
  std::int64_t revision = 0;
  for (const MemberAnswer& answer : report.members)
    if (answer.serves()) revision = std::max(revision, answer.status->header().revision());
  return {.compact_before = revision, .defragment = true};
}

void foretell(std::ostream& out, const ClusterReport& report, const RoomSteps& steps, const std::vector<pb::AlarmMember>& full) {
  if (steps.compact_before) out << "This would remove the history before revision " << *steps.compact_before << ". All present keys stay, but nobody can read or watch older revisions any more.\n";
  else out << "This would keep the history, because there is room without removing it.\n";
  for (const MemberAnswer& answer : report.members) {
    if (!steps.defragment) break;
    if (answer.member.islearner()) out << "It would not defragment " << answer.title() << ", which is a learner.\n";
    else out << "It would defragment " << answer.title() << ", whose database has " << size_text(answer.status->dbsize()) << " of " << size_text(quota_of(answer)) << ".\n";
  }
  if (!full.empty()) out << "Then it would clear the alarm NOSPACE of " << alarms_text(full, report) << ", so that the cluster accepts writes again.\n";
  out << "This was a dry run, so nothing has changed.\n";
}

Outcome<> remove_history(Session& session, const ClusterReport& report, client::Client& client, std::int64_t revision) {
  pb::CompactionRequest compaction;
  compaction.set_revision(revision);
  compaction.set_physical(true);
  const auto disk = std::ranges::find_if(report.members, [](const MemberAnswer& answer) { return answer.metrics.disk_full; });
  client::CallOptions how = patient(session);
  if (disk != report.members.end() && !session.flags.changed("command-timeout")) how.timeout = kCompactionLimit;
  // If nothing has been written since the last compaction, there is nothing to remove.
  if (const auto done = client.compact(compaction, how); !done && !client::description(done.error()).contains("has been compacted")) {
    if (disk == report.members.end() || obstacle_of_refusal(done.error()) != Obstacle::kRefusal) return failed(done.error());
    return fail(kError, "the history could not be removed, because the disk of " + disk->member.name() + " is full; free space there, and repeat the command (" + client::description(done.error()) + ")");
  }
  session.io.out << "The history before revision " << revision << " is removed.\n";
  return {};
}

/// Sends a put through the log under a condition that never holds. The members judge it like any put, and change nothing.
Outcome<> try_write(Session& session, client::Client& client) {
  pb::TxnRequest txn;
  pb::Compare& never = *txn.add_compare();
  never.set_key("health");
  never.set_target(pb::Compare::VERSION);
  never.set_result(pb::Compare::LESS);
  never.set_version(0);
  txn.add_success()->mutable_request_put()->set_key("health");
  for (const auto until = std::chrono::steady_clock::now() + kRoomLimit;; std::this_thread::sleep_for(kRoomPause)) {
    const auto done = client.txn(txn, session.short_call());
    if (done) return {};
    if (std::chrono::steady_clock::now() > until)
      return fail(kError, "the cluster still refuses writes: " + client::description(done.error()) + "; see `" + printed_command(session).word("status").text() + "`");
  }
}

std::unexpected<Failure> keys_need_the_quota(const ClusterReport& report, const MemberAnswer& answer, const std::string& consequence) {
  const Content content = largest_content(report);
  const std::string what = content == Content::kLeases ? "leases" : content == Content::kUsers ? "users and roles" : "keys";
  return fail(kError, "the present " + what + " fill the quota of " + answer.title() + ", so " + consequence + (content == Content::kLeases ? "; revoke " : "; delete ") + what +
                          ", or start the members with a larger --quota-backend-bytes, and repeat the command");
}

Outcome<> run_make_room(Session& session) {
  if (!session.arguments().empty()) return fail(kBadArgs, "make-room accepts no arguments");
  auto report = survey_space(session);
  if (!report) return std::unexpected(report.error());
  if (const auto obstacle = report->obstacle_to_room()) return fail(kError, *obstacle + "; see `" + printed_command(session).word("status").text() + "`");
  // A member that has never started has no database, and one that takes no login cannot be asked again.
  std::erase_if(report->members, [](const MemberAnswer& answer) { return !answer.status || answer.without_login; });
  if (report->serving_endpoints().empty()) return fail(kError, "no member takes the login; see `" + printed_command(session).word("status").text() + "`");
  std::vector<pb::AlarmMember> full;
  std::ranges::copy_if(report->alarms, std::back_inserter(full), [](const pb::AlarmMember& alarm) { return alarm.alarm() == pb::NOSPACE; });

  std::ostream& out = session.io.out;
  const SpaceVerdict verdict = judge_space(*report);
  const MemberAnswer& fullest = verdict.short_of_space.empty() ? report->members.front() : *verdict.short_of_space.front();
  if (report->keys) out << base::printable(space_text(*report, fullest)) << "\n";
  if (!full.empty() && verdict.remedy == Remedy::kFewerKeys) return keys_need_the_quota(*report, fullest, "removing the history would not help, and nothing was changed");
  const RoomSteps steps = steps_for(*report, verdict.remedy);
  if (session.flags.boolean("dry-run")) {
    foretell(out, *report, steps, full);
    return {};
  }

  const auto client = serving_client(session, *report);
  if (!client) return std::unexpected(client.error());
  if (!steps.compact_before) out << "The history is kept, because there is room without removing it.\n";
  else if (auto done = remove_history(session, *report, **client, *steps.compact_before); !done) return done;
  for (MemberAnswer& answer : report->members)
    if (auto done = steps.defragment ? shrink(session, *report, answer) : Outcome<>(); !done) return done;
  for (const pb::AlarmMember& alarm : full) {
    pb::AlarmRequest request;
    request.set_action(pb::AlarmRequest::DEACTIVATE);
    request.set_memberid(alarm.memberid());
    request.set_alarm(alarm.alarm());
    if (const auto done = (*client)->alarm(request, session.short_call()); !done) return failed(done.error());
  }
  if (auto done = await_room(session, *report); !done) return done;
  if (auto done = try_write(session, **client); !done) return done;
  for (const MemberAnswer& answer : report->members)
    if (!full.empty() && !takes_writes(*report, counted_bytes(answer), quota_of(answer))) return keys_need_the_quota(*report, answer, "the alarm is cleared, but the next large write raises it again");
  if (!full.empty()) out << "The alarm NOSPACE of " << alarms_text(full, *report) << " is cleared, and the cluster accepts writes again.\n";
  return {};
}

}  // namespace

Command make_room_command() {
  return {.name = "make-room",
          .group = "Cluster maintenance commands",
          .summary = "Makes all databases smaller, and clears the alarm NOSPACE",
          .details = "Removes the history of all keys, gives the free space of each member back to the file system, and clears the alarm NOSPACE.\n"
                     "Under that alarm, it keeps the history if less is enough, or if removing it would not help. It succeeds only if writes work.\n"
                     "The present keys and values stay. Each member is blocked for a moment, one after the other.\n"
                     "A learner loses its history too, but is not defragmented.",
          .examples = "$ etcdppctl make-room --dry-run\n$ etcdppctl make-room",
          .flags = {{"dry-run", 0, FlagKind::kBool, "false", "say what would be done, and change nothing"}},
          .run = run_make_room,
          .children = {},
          .group_flags = {},
          .only_here = true};
}

}  // namespace etcdpp::ctl
