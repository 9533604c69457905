#include <fmt/format.h>

#include "rules.h"

namespace etcdpp::ctl {
namespace {

Finding running_repair(const ClusterReport& report, const MemberAnswer& answer) {
  const MemberAnswer* const leader = report.find(report.leader());
  std::string progress = "It waits for a leader, which the other members must elect without it";
  if (answer.metrics.refilled_bytes > 0) {
    progress = size_text(answer.metrics.refilled_bytes) +
               (leader && leader->status ? " of about " + size_text(leader->status->dbsizeinuse()) : "") +
               " have arrived from the leader";
  } else if (report.shows_majority()) {
    progress = "It is waiting for the leader's database";
  }
  return {"repair-running",
          {answer.subject()},
          fmt::format("{} is being repaired after damage to its files, and serves no clients meanwhile. {}. Wait, and "
                      "stop no other member.",
                      answer.title(), progress)};
}

Finding damaged_files(const MemberAnswer& answer) {
  return {"member-damaged",
          {answer.subject()},
          fmt::format("The files of {} are damaged{}. Its log says where, and what to do. Unless --self-repair is off, "
                      "it repairs itself when the other members form a healthy quorum. Check its disk.",
                      answer.title(), answer.metrics.scrub_found_damage ? ", as its scrub has found" : "")};
}

}  // namespace

void diagnose_repairs(const ClusterReport& report, Findings& found) {
  for (const MemberAnswer& answer : report.members) {
    if (answer.files_deleted()) continue;  // the scrub also notices that, but no repair follows
    if (answer.metrics.refilling) {
      found.push_back(running_repair(report, answer));
    } else if (answer.metrics.awaits_repair || answer.metrics.scrub_found_damage) {
      found.push_back(damaged_files(answer));
    }
  }
}

}  // namespace etcdpp::ctl
