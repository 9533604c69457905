#include "past_report.h"

#include <algorithm>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/rfc3339.h>

#include "recover_report.h"

namespace etcdpp::ctl {
namespace {

std::string utc(const wal::Moment& moment) { return base::rfc3339(moment.wall_milliseconds); }

}  // namespace

std::vector<std::vector<std::string>> PastReport::rows() const {
  std::vector<std::vector<std::string>> rows;
  for (const recovery::MemberFiles& files : history.members) {
    const auto end = files.log ? files.log->end() : std::nullopt;
    std::string databases;
    for (const recovery::DatabaseFacts& database : files.databases)
      databases += (databases.empty() ? "revision " : ", ") + std::to_string(database.state.revision) + (database.state.damage.empty() ? "" : " (damaged)");
    rows.push_back({base::printable(files.directory), end ? std::to_string(files.log->runs.front().first) : "-", end ? std::to_string(end->index) : "-", databases.empty() ? "-" : databases});
  }
  return rows;
}

std::vector<std::string> PastReport::reasons() const {
  std::vector<std::string> found;
  if (!point) return found;
  const recovery::Way& way = point->way;
  if (!way.database) {
    found.push_back("The database is built again from the first entry of the WAL.");
  } else {
    const recovery::DatabaseFacts& database = history.members[way.database->member].databases[way.database->database];
    found.push_back(database.path + " has revision " + std::to_string(way.revision) + ".");
  }
  for (const recovery::LogPart& part : way.parts) {
    if (part.first > point->index) break;
    found.push_back("The WAL in " + history.members[part.member].directory + " gives the entries " + std::to_string(part.first) + " to " + std::to_string(std::min(part.last, point->index)) + ".");
  }
  return found;
}

std::vector<std::string> PastReport::notes() const {
  std::vector<std::string> found = history.left_out;
  found.insert(found.end(), doubts.begin(), doubts.end());
  const recovery::Times& times = history.times;
  if (moment && !times.after)
    found.push_back("The archives know no later time than " + utc(*moment) + ". If a data directory has later changes, name it, and use `--latest` or `--to-revision`.");
  else if (moment)
    found.push_back("This is the state of " + utc(*moment) + ". The next one that the archives know is that of " + utc(*times.after) + ", with revision " + std::to_string(times.after->revision) + ".");
  if (point && !moment && point->way.database && point->way.revision == point->revision)
    found.push_back("No older database is here, so leases, alarms and users are those of entry " + std::to_string(point->index) + ", which may have come after this revision.");
  for (const recovery::MemberFiles& files : history.members) {
    if (files.log && !files.log->damage.empty()) found.push_back("The WAL in " + files.directory + " " + files.log->damage_text() + ".");
    for (const recovery::DatabaseFacts& database : files.databases)
      if (!database.state.damage.empty()) found.push_back("The database " + database.path + " is damaged, and not used: " + database.state.damage + ".");
  }
  return found;
}

std::string past_text(const PastReport& report) {
  std::string text = paragraph("The state is made from this:", report.reasons()) + paragraph("Notes:", report.notes()) + "\n";
  if (report.dry_run) {
    for (const recovery::RevisionRange& range : report.ranges) text += "The revisions " + std::to_string(range.first) + " to " + std::to_string(range.last) + " can be restored.\n";
    const recovery::Times& times = report.history.times;
    if (times.first) text += "The times " + utc(*times.first) + " to " + utc(*times.last) + " are known.\n";
    if (report.point) text += "This would restore revision " + std::to_string(report.point->revision) + ", after entry " + std::to_string(report.point->index) + ".\n";
    return text + "This was a dry run, so nothing was written.\n";
  }
  return text + report.start;
}

}  // namespace etcdpp::ctl
