#include "repairs.h"

#include <cstddef>
#include <span>

#include <fmt/format.h>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/shell_command.h>
#include <etcdpp/inspect/database/files.h>
#include <etcdpp/repair/examine.h>
#include <etcdpp/repair/set_aside.h>

namespace etcdpp::inspect {

namespace {

constexpr std::size_t kMaxPastRepairs = 3;

std::string floor_text(const std::optional<raft::Floor>& floor) {
  if (!floor) return "no floor";
  if (floor->index == raft::kNoLimit) return fmt::format("a floor above term {}", floor->log_term);
  return fmt::format("a floor at entry {} of term {}", floor->index, floor->log_term);
}

std::string_view why_no_repair(repair::Reason reason) {
  switch (reason) {
    case repair::Reason::kFilesMayBeElsewhere:
      return "a disk may not be mounted, or --wal-dir may be wrong";
    case repair::Reason::kForeignFiles:
      return "there are files of etcd or of another member";
    case repair::Reason::kOnlyVoter:
      return "the files name no other voter that could refill it";
    case repair::Reason::kPromisesUnknown:
      return "it no longer knows its votes, and needs a new id";
    case repair::Reason::kTooOften:
      return "it was refilled less than a day ago";
    case repair::Reason::kNoMajority:
      return "the other voter alone cannot refill it";
    case repair::Reason::kNoRoom:
      return "the disk has no room for new files beside the old ones";
    case repair::Reason::kNone:
    case repair::Reason::kForced:
    case repair::Reason::kOff:
    case repair::Reason::kShadow:
      break;
  }
  return {};
}

}  // namespace

std::optional<StartVerdict::Remark> report_in(base::Env& env, const std::string& directory) {
  const auto report = repair::read_report(env, directory);
  if (!report) return std::nullopt;
  return StartVerdict::Remark{fmt::format(
      "at {}, member {:x} of cluster {:x} began a repair ({}) in term {}, with {}. It had found: {}", report->time,
      report->member_id, report->cluster_id, report->kind, report->term, floor_text(report->floor), report->finding)};
}

std::vector<StartVerdict::Remark> past_repairs(base::Env& env, const std::string& data_dir) {
  const std::vector<std::string> all = repair::damaged_directories(env, data_dir);
  std::span<const std::string> shown(all);
  std::vector<StartVerdict::Remark> remarks;
  if (all.size() > kMaxPastRepairs) {
    remarks.push_back({fmt::format("the files of {} repairs are kept, and these are the last ones", all.size())});
    shown = shown.last(kMaxPastRepairs);
  }
  for (const std::string& directory : shown) {
    const auto report = repair::read_report(env, directory);
    const std::string which = report ? fmt::format("a repair ({}) at {}", report->kind, report->time) : "a repair";
    remarks.push_back({which + " has set old files aside, which this command shows with its report",
                       {base::ShellCommand("etcdppctl").word("ui").path(directory).text()}});
  }
  return remarks;
}

RepairForecast forecast_repair(base::Env& env, const MemberFiles& files, const std::string& wal_dir,
                               repair::Finding::Kind finding) {
  // The database stands in for --initial-cluster.
  const auto position = database::position_of_file(env, files.database);
  const repair::Setting setting{.data_dir = files.data_dir,
                                .wal_dir = wal_dir,
                                .now_milliseconds = base::SystemClock().wall_milliseconds(),
                                .names_others = position && position->members.size() > 1};
  const auto found = repair::examine(env, setting, finding);
  if (!found) return {};
  const repair::Decision decision = repair::decide(found->facts);
  const std::string unless = "unless --self-repair is off, the member would ";
  switch (decision.action) {
    case repair::Action::kReplay:
      return {true, unless + "set its database aside, and make a new one from its log"};
    case repair::Action::kRewriteLog:
      return {true, unless + "set its log aside, and write a new one from its database and the log's intact end"};
    case repair::Action::kRefill:
      return {true, unless + "wait for a sound member, set its files aside, and be refilled by the leader"};
    case repair::Action::kNone:
    case repair::Action::kRefuse:
    case repair::Action::kNewId:
      break;
  }
  const std::string_view why = why_no_repair(decision.reason);
  return {false, why.empty() ? "" : "the member would not repair itself, because " + std::string(why)};
}

}  // namespace etcdpp::inspect
