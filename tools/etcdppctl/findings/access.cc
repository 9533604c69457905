#include <algorithm>

#include <fmt/format.h>

#include "rules.h"

namespace etcdpp::ctl {
namespace {

/// The text of a finding is: `before`, the subjects, `after`, the error, the advice.
struct AccessRule {
  Obstacle obstacle;
  FindingId id;
  std::string_view before, after, advice;
  /// The advice if these flags work with another member, so that the fault is this member's.
  std::string_view advice_if_alone{};
  /// The fault is usually in the flags of this run, so one finding names all addresses.
  bool once = false;
};

constexpr AccessRule kAccessRules[] = {
    {Obstacle::kLoginNeeded, "login-needed", "A login is needed at ", "", "Give a user with --user.", "", true},
    {Obstacle::kLoginRefused, "login-refused", "The login is refused at ", "",
     "Check the name and the password of --user, or the token. If the password of root is lost, `auth reset-root` on a "
     "member's machine sets a new one.",
     "Other members accept it. Compare --auth-token and its keys, and the clocks.", true},
    {Obstacle::kNotPermitted, "not-permitted", "This user may not ask ", "",
     "Use a user or a client certificate that the cluster knows, such as root.", "", true},
    {Obstacle::kTlsNeeded, "tls-needed", "TLS is needed at ", "", "",
     "If the member advertises that URL, correct its --advertise-client-urls.", true},
    {Obstacle::kTlsNotOffered, "tls-not-offered", "TLS is not offered at ", "",
     "Correct --endpoints, or the member's --listen-client-urls.", "", true},
    {Obstacle::kOwnCertificateMissing, "client-certificate-missing", "A client certificate is needed at ", "", "", "",
     true},
    {Obstacle::kOwnCertificateRefused, "client-certificate-refused", "The client certificate is refused at ", "",
     "Give a valid one with --cert and --key.",
     "Other members accept it. Compare --trusted-ca-file, --client-crl-file and the clocks.", true},
    {Obstacle::kCertificateExpired, "certificate-expired", "The certificate of ", " has expired, or is not valid yet",
     "Unless the clock of this machine is wrong, put a valid one into its --cert-file. The member uses that at once, "
     "and keeps its data."},
    {Obstacle::kCertificateUntrusted, "certificate-untrusted", "The certificate of ", " is not trusted here",
     "Give the CA of the cluster with --cacert. If you have, put a certificate from that CA into the member's "
     "--cert-file.",
     "The other members' certificates are trusted, so put one from the same CA into its --cert-file."},
    {Obstacle::kCertificateWrongName, "certificate-wrong-name", "The certificate of ", " is for another name",
     "Correct the URL, or the certificate in the member's --cert-file."},
    {Obstacle::kCertificateUnfit, "certificate-unsuitable", "The certificate of ", " is unsuitable",
     "Put a suitable one into its --cert-file."},
    {Obstacle::kTls, "tls-fails", "TLS fails with ", "", "Check the member's log for details."},
    {Obstacle::kStranger, "not-a-member", "Something else answers in place of ", "",
     "Check that this is a client URL and not a peer URL, and which program has the port."},
    {Obstacle::kBrokenProxy, "not-a-member", "Something else answers in place of ", "",
     "Check where that proxy forwards to, and ask the members directly."},
    {Obstacle::kNameNotFound, "name-not-found", "The host of ", " is not found",
     "Check its spelling, and the name server and /etc/hosts of this machine."},
};

/// The members, and the given endpoints that are none of theirs.
std::vector<MemberAnswer> all_asked(const ClusterReport& report) {
  std::vector<MemberAnswer> asked;
  // What else is wrong with the URL of a member that answers elsewhere is one finding of its own.
  std::ranges::copy_if(report.members, std::back_inserter(asked),
                       [](const MemberAnswer& answer) { return !answer.status || shows_a_process(answer.obstacle); });
  for (const EndpointAnswer& answer : report.given)
    if (!answer.status && std::ranges::find(asked, answer.url, &MemberAnswer::url) == asked.end())
      asked.push_back({answer});
  return asked;
}

Finding finding_by(const AccessRule& rule, const std::vector<std::string>& subjects, const std::string& error,
                   bool others_answer) {
  const std::string_view advice = others_answer && !rule.advice_if_alone.empty() ? rule.advice_if_alone : rule.advice;
  return {rule.id, subjects,
          fmt::format("{}{}{}: {}.{}{}", rule.before, join_names(subjects), rule.after, error,
                      advice.empty() ? "" : " ", advice)};
}

}  // namespace

bool is_about_access(Obstacle obstacle) {
  return std::ranges::find(kAccessRules, obstacle, &AccessRule::obstacle) != std::end(kAccessRules);
}

void diagnose_access(const ClusterReport& report, Findings& found) {
  const std::vector<MemberAnswer> asked = all_asked(report);
  for (const AccessRule& rule : kAccessRules) {
    std::vector<const MemberAnswer*> stopped;
    for (const MemberAnswer& answer : asked)
      if (answer.obstacle == rule.obstacle) stopped.push_back(&answer);
    if (stopped.empty()) continue;
    // An answer without TLS says nothing about the flags for TLS.
    const std::string_view url = stopped.front()->url, scheme = url.substr(0, url.find('/'));
    const bool others_answer = std::ranges::any_of(report.members, [&](const MemberAnswer& other) {
      return other.status && (other.url.starts_with(scheme) || rule.obstacle == Obstacle::kTlsNeeded);
    });
    std::vector<std::string> subjects;
    for (const MemberAnswer* answer : stopped) {
      subjects.push_back(answer->subject());
      if (!rule.once) found.push_back(finding_by(rule, {answer->subject()}, answer->error, others_answer));
    }
    if (rule.once) found.push_back(finding_by(rule, subjects, stopped.front()->error, others_answer));
  }
}

}  // namespace etcdpp::ctl
