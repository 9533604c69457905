#include <set>
#include <utility>

#include <fmt/format.h>

#include "clocks.h"
#include "rules.h"
#include "text/counted.h"

namespace etcdpp::ctl {
namespace {

constexpr std::int64_t kSecondsOfDay = 86'400;
constexpr std::int64_t kCertificateWarningSeconds = 30 * kSecondsOfDay;

std::string words_of_flaw(const std::string& flaw) {
  if (flaw == "no_server_auth") return "its extended key usage lacks serverAuth";
  if (flaw == "no_client_auth") return "its extended key usage lacks clientAuth";
  if (flaw == "wrong_name") return "it does not name the host of the member's URL";
  if (flaw == "unknown_authority") return "the member's --peer-trusted-ca-file does not have its issuer";
  if (flaw == "not_allowed") return "it is revoked, or its name is not among the allowed ones";
  return flaw;
}

/// Pairs of a kind of finding and the rest of its first sentence.
std::vector<std::pair<FindingId, std::string>> faults_of(const CertificateFile& file, std::int64_t now_seconds,
                                                         bool odd_clock) {
  std::vector<std::pair<FindingId, std::string>> faults;
  const auto add = [&](FindingId id, std::string words) { faults.emplace_back(id, std::move(words)); };
  if (file.unusable)
    add("certificate-unusable",
        "cannot be used as it is now. The member keeps the last good content until it is restarted. Its log says what "
        "is wrong, such as a key that does not match the certificate. Correct the file.");
  for (const std::string& flaw : file.flaws) {
    if (flaw == "not_yet_valid" && !odd_clock)
      add("certificate-expired", "has expired, or is not valid yet: it begins in the future. Issue a new certificate.");
    if (flaw != "not_yet_valid" && flaw != "expired")
      add("certificate-unsuitable",
          "is unsuitable: " + words_of_flaw(flaw) +
              ". Open connections keep working, but new ones fail, as after a restart. Issue a new certificate.");
  }
  if (!file.end_seconds) return faults;
  const std::int64_t left = *file.end_seconds - now_seconds, days = left / kSecondsOfDay;
  if (left <= 0) {
    add("certificate-expired", "has expired, so new connections fail. Renew it. No restart is needed.");
  } else if (left <= kCertificateWarningSeconds && !file.renews_itself) {
    add("certificate-expires", fmt::format("expires {}. Without a valid one, new connections fail. Renew it.",
                                           days == 0 ? "within a day" : "in " + counted(days, "day")));
  }
  return faults;
}

}  // namespace

void diagnose_certificates(const ClusterReport& report, Findings& found) {
  const AgreedTime time = agreed_time(report);
  for (const MemberAnswer& answer : report.members) {
    std::set<std::string> told;  // one file may have several uses
    for (CertificateFile file : answer.metrics.certificates) {
      // The member does not answer at the URL that it advertises, so that URL may be what is wrong.
      if (file.use == "server" && answer.obstacle != Obstacle::kNone) std::erase(file.flaws, "wrong_name");
      for (const auto& [id, words] : faults_of(file, time.now_seconds, time.odd.contains(answer.member.id()))) {
        if (!told.insert(file.file + words).second) continue;
        found.push_back({id,
                         {answer.subject()},
                         fmt::format("The certificate {} of {} ({}) {}", file.file, answer.title(), file.use, words)});
      }
    }
  }
}

}  // namespace etcdpp::ctl
