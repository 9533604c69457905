#include "recover_report.h"

#include <algorithm>
#include <set>

#include "go_text.h"

namespace etcdpp::ctl {
namespace {

using recovery::DatabaseFacts;
using recovery::MemberFiles;

std::string name_in(const std::vector<MemberFiles>& members, std::uint64_t id) {
  for (const MemberFiles& member : members)
    for (const DatabaseFacts& database : member.databases)
      for (const auto& row : database.state.members)
        if (row.id == id && !row.name.empty()) return row.name;
  return "-";
}

std::string state_of(const MemberFiles& member) {
  std::string state;
  const auto add = [&](const char* what) { state += (state.empty() ? "" : ", ") + std::string(what); };
  const DatabaseFacts* database = member.newest_database();
  if (!member.log) add("no log");
  else if (!member.log->damage.empty()) add("damaged log");
  if (!database) add("no database");
  else if (!database->state.damage.empty()) add("damaged database");
  else if (database->disputed) add("keys differ");
  else if (member.log && member.log->end() && member.log->end()->index < database->state.consistent_index) add("log ends before database");
  return state.empty() ? "sound" : state;
}

std::string entries(std::uint64_t first, std::uint64_t last) {
  return first == last ? "entry " + std::to_string(first) : "entries " + std::to_string(first) + " to " + std::to_string(last);
}

std::string count_of(std::size_t count, const std::string& what) { return std::to_string(count) + " " + what + (count == 1 ? "" : "s"); }

std::string paragraph(const std::string& heading, const std::vector<std::string>& sentences) {
  if (sentences.empty()) return "";
  std::string text = "\n" + heading + "\n";
  for (const std::string& sentence : sentences) text += "  " + base::printable(sentence) + "\n";
  return text;
}

}  // namespace

std::vector<std::vector<std::string>> RecoverReport::rows() const {
  std::vector<std::vector<std::string>> rows;
  for (const MemberFiles& member : members) {
    std::vector<std::string> row{base::printable(member.directory), base::printable(name_in(members, member.member_id())), hex(member.member_id())};
    const auto end = member.log ? member.log->end() : std::nullopt;
    row.push_back(end ? std::to_string(end->term) : "-");
    row.push_back(end ? std::to_string(end->index) : "-");
    row.push_back(member.log ? std::to_string(member.log->commit) : "-");
    const DatabaseFacts* database = member.newest_database();
    row.push_back(database ? std::to_string(database->state.consistent_index) : "-");
    row.push_back(database ? std::to_string(database->state.revision) : "-");
    row.push_back(database && database->hash ? std::to_string(*database->hash) : "-");
    row.push_back(state_of(member));
    rows.push_back(std::move(row));
  }
  return rows;
}

std::vector<std::string> RecoverReport::damage() const {
  std::vector<std::string> found;
  for (const MemberFiles& member : members) {
    found.insert(found.end(), member.unreadable.begin(), member.unreadable.end());
    if (member.log && !member.log->damage.empty()) found.push_back("The log of " + member.directory + " is damaged: " + member.log->damage + ".");
    for (const DatabaseFacts& database : member.databases) {
      if (!database.state.damage.empty()) found.push_back("The database " + database.path + " is damaged: " + database.state.damage + ".");
      if (database.disputed) found.push_back("The keys in " + database.path + " differ from those of another database at the same revision. `mvccdump diff` shows how.");
    }
  }
  return found;
}

std::vector<std::string> RecoverReport::reasons() const {
  const MemberFiles& best = members[choice.member];
  std::vector<std::string> found;
  if (!not_applied) found.push_back(best.directory + " has the last entry that can be used: index " + std::to_string(choice.end.index) + " of term " + std::to_string(choice.end.term) + ".");
  if (!choice.database) {
    found.push_back("The database is built again from the first entry of the log.");
  } else {
    const MemberFiles& owner = members[choice.database->member];
    const DatabaseFacts& database = owner.databases[choice.database->database];
    found.push_back("The database comes from " + owner.directory + ", which had applied index " + std::to_string(database.state.consistent_index) + "." +
                    (choice.salvage ? " It is damaged, so only the rows that can be read are used." : ""));
  }
  const raft::Index last = not_applied ? not_applied->first - 1 : choice.end.index;
  for (const recovery::LogPart& part : choice.parts)
    if (part.first <= last) found.push_back("The log of " + members[part.member].directory + " gives " + entries(part.first, std::min(part.last, last)) + ".");
  if (!not_applied && best.log && best.log->commit < choice.end.index && !choice.parts.empty())
    found.push_back("This member knew only of index " + std::to_string(best.log->commit) + " that it was committed. The entries after it count too, because writes among them may have been acknowledged.");
  if (cleared_alarms > 0) found.push_back("The old cluster had " + count_of(cleared_alarms, "alarm") + " (NOSPACE or CORRUPT). The new one begins without any.");
  return found;
}

std::vector<std::string> RecoverReport::losses() const {
  std::vector<std::string> found;
  if (not_applied) found.push_back("The new cluster lacks " + entries(not_applied->first, choice.end.index) + ", which cannot be applied: " + not_applied->why + ".");
  if (user_changes > 0) found.push_back("The new cluster lacks " + count_of(user_changes, "change") + " of users or roles, which etcdpp cannot apply yet. No key depends on them.");
  if (choice.database && members[choice.database->member].databases[choice.database->database].disputed)
    found.push_back("Some values may be wrong: the databases disagree, and no majority confirms the one that is used. If another one is right, name only its directory.");
  if (choice.salvage) found.push_back("The rows of the damaged database that cannot be read are lost. `mvccdump verify` lists the damage.");
  std::uint64_t committed = 0;
  for (const MemberFiles& member : members) {
    if (member.log) committed = std::max(committed, member.log->commit);
    for (const DatabaseFacts& database : member.databases) committed = std::max(committed, database.state.consistent_index);
  }
  const std::uint64_t known = std::max(committed, choice.newest > choice.end ? choice.newest.index : 0);
  if (known > choice.end.index)
    found.push_back("The new cluster lacks " + entries(choice.end.index + 1, known) + ", because no directory has all of them.");
  const recovery::Completeness complete = recovery::completeness(members, choice);
  if (!complete.certain())
    found.push_back("Writes may be missing that no directory here has: the cluster had " + count_of(complete.voters, "member") + " with a vote, and there is " +
                    (complete.logs == 0 ? "no sound log" : "only " + count_of(complete.logs, "sound log")) + " of them. If you find the directory of another member, name it too.");
  for (const MemberFiles& member : members)
    if (!complete.certain() && !member.log) found.push_back(member.directory + " has no log. If the member had a --wal-dir, copy that to " + member.directory + "/member/wal.");
  return found;
}

std::string recover_text(const RecoverReport& report) {
  std::string text = paragraph("Damage:", report.damage()) + paragraph("The new cluster begins with this:", report.reasons());
  const std::vector<std::string> losses = report.losses();
  text += losses.empty() ? "\nNothing is lost that the cluster has acknowledged.\n" : paragraph("Losses:", losses);
  text += "\nThe new cluster has " + std::to_string(report.keys) + " keys, with the hash " + std::to_string(report.hash) + ". Its revision is " + std::to_string(report.revision) + ".";
  if (report.revision > report.old_revision)
    text += " The old one was " + std::to_string(report.old_revision) + ". Clients with a cache or a watch notice the difference, and read everything again.";
  text += "\n";
  if (report.auth_needs_etcd) text += "Users and roles are enabled, which etcdppd does not support yet. To serve this data now, use --format etcd, and start etcd.\n";
  if (report.dry_run) return text + "\nThis was a dry run, so nothing was written. Without --dry-run, the same command writes " + base::printable(report.created.front().path) +
                                 (report.created.size() > 1 ? " and " + std::to_string(report.created.size() - 1) + " more.\n" : ".\n");
  text += "\nNever start the old members again with their old data. Move each new directory to the machine of its member, and start it there:\n";
  for (const NewDirectory& created : report.created) text += "  " + base::printable(created.command) + "\n";
  return text;
}

}  // namespace etcdpp::ctl
