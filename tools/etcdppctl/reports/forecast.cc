#include "forecast.h"

#include <algorithm>

#include <etcdpp/base/bytes.h>

#include "text/counted.h"
#include "text/go_text.h"

namespace etcdpp::ctl {

std::unexpected<Failure> would_be_refused(const char* why) { return fail(kError, std::string("etcdserver: ") + why); }

std::string forecast_text(const Forecast& forecast) {
  std::string text = forecast.what + "\n";
  for (const std::string& key : forecast.first_keys) text += "  " + go_quote(key) + "\n";
  const auto shown = static_cast<std::int64_t>(forecast.first_keys.size());
  if (forecast.keys.value_or(0) > shown && shown > 0) text += "  ... and " + std::to_string(*forecast.keys - shown) + " more\n";
  return text + "Nothing was changed (--dry-run).\n";
}

Outcome<Forecast> forecast_without(const ClusterReport& report, std::uint64_t member) {
  const auto leaving = std::ranges::find(report.members, member, [](const MemberAnswer& answer) { return answer.member.id(); });
  if (leaving == report.members.end()) return would_be_refused("member not found");
  const std::string name = leaving->member.name().empty() ? "" : " (" + base::printable(leaving->member.name()) + ")";
  std::string what = "This would remove member " + hex(member) + name + " for good. ";
  if (const Finding* const standstill = report.standstill())
    return Forecast{.what = what + "But the cluster cannot change its members now. " + standstill->what};
  if (leaving->member.islearner()) return Forecast{.what = what + "It is a learner, so the cluster can write as before."};
  std::int64_t voters = 0, answering = 0;
  for (const MemberAnswer& answer : report.members) {
    if (answer.member.id() == member || answer.member.islearner()) continue;
    ++voters;
    answering += answer.status.has_value();
  }
  if (voters == 0) return Forecast{.what = what + "But it is the only voting member, so the cluster refuses this."};
  if (leaving->role() == "leader") what += "It is the leader, so the others would elect another one. ";
  const std::int64_t needed = voters / 2 + 1;
  what += counted(voters, "voting member") + " would be left, of which " + std::to_string(answering) + " answer" + (answering == 1 ? "s" : "") + " now. ";
  if (answering < needed)
    return Forecast{.what = what + std::to_string(needed) + " are needed, so NOBODY COULD WRITE. The cluster refuses this unless it was started with "
                                   "--strict-reconfig-check=false. Start the other members first."};
  return Forecast{.what = what + "The cluster could write, and could lose " + std::to_string(answering - needed) + " more."};
}

}  // namespace etcdpp::ctl
