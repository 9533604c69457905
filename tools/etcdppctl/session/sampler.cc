#include "sampler.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "probes/usage_call.h"
#include "session.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

/// Members that take longer count as silent.
constexpr std::chrono::milliseconds kSamplePatience{2000};
/// Each denied call is a line in the audit log.
constexpr std::chrono::minutes kPauseAfterDenial{1};

std::ptrdiff_t count_out_of_reach(const ClusterReport& report) {
  return std::ranges::count(report.findings, FindingId("member-out-of-reach"), &Finding::id);
}

}  // namespace

bool Sampler::ask_for_clients(TopSample& sample) {
  const auto now = std::chrono::steady_clock::now();
  if (now < denied_until_) return false;
  const auto window = options_.window.value_or(std::chrono::floor<std::chrono::milliseconds>(now - clients_asked_at_));
  const std::vector<MemberAnswer>& members = sample.cluster.members;
  std::vector<UsageAnswer> answers(members.size());
  std::vector<std::jthread> threads;
  for (std::size_t i = 0; i < members.size(); ++i) {
    // A shadow has no clients. Beside etcd, its report would look like that of an idle cluster.
    if (!members[i].status || members[i].is_shadow()) continue;
    threads.emplace_back([&, i] {
      const auto& member = members[i].member;
      answers[i] = ask_usage(survey_.client_of(members[i]), member.name().empty() ? hex(member.id()) : member.name(),
                             window, kSamplePatience);
    });
  }
  threads.clear();
  clients_asked_at_ = std::chrono::steady_clock::now();

  using Told = UsageAnswer::Outcome;
  const bool any = std::ranges::count(answers, Told::kAnswered, &UsageAnswer::outcome) > 0;
  bool all_can = true;
  std::vector<usage::Report> reports;
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (members[i].is_shadow()) continue;
    UsageAnswer& answer = answers[i];
    const bool cannot = !members[i].status || answer.outcome == Told::kUnsupported || answer.outcome == Told::kDenied;
    all_can = all_can && !cannot;
    if (answer.outcome == Told::kDenied && !any) denied_until_ = now + kPauseAfterDenial;
    if (answer.report) {
      if (answer.report->incomplete)
        sample.notes.push_back("some clients of " + members[i].title() + " are missing: one of its threads is blocked");
      reports.push_back(*std::move(answer.report));
    } else if (members[i].status && (any || !cannot)) {
      sample.notes.push_back("the clients of " + members[i].title() + " are missing: " + answer.error);
    }
  }
  if (any) sample.clients = select_usage(usage::combine(std::move(reports)), options_.clients, options_.prefixes);
  return any && all_can;
}

Outcome<TopSample> Sampler::take() {
  TopSample sample;
  auto cluster = survey_.ask({.timeout = kSamplePatience});
  // A member that has just ended looks the same, because the others have still heard it.
  if (cluster && count_out_of_reach(*cluster) > out_of_reach_) {
    std::this_thread::sleep_for(std::chrono::seconds(kFreshSignSeconds));
    cluster = survey_.ask({.timeout = kSamplePatience});
  }
  if (!cluster) return std::unexpected(cluster.error());
  out_of_reach_ = count_out_of_reach(*cluster);
  sample.cluster = std::move(*cluster);
  for (const MemberAnswer& answer : sample.cluster.members) {
    if (answer.load) {
      sample.loads.emplace(answer.member.id(), *answer.load);
    } else if (answer.status) {
      sample.notes.push_back("the page /metrics of " + answer.title() + " cannot be read: " + answer.metrics_error);
    }
  }
  sample.when = std::chrono::steady_clock::now();
  const bool told = options_.clients + options_.prefixes == 0 || ask_for_clients(sample);
  if (told) writes_.reset();
  // A watch that only begins now has counted nothing.
  sample.watched = writes_ != nullptr;
  if (!told && options_.may_watch && options_.prefixes > 0 && !sample.cluster.members.empty()) {
    auto client = session_.client_before_login();
    if (!client) return std::unexpected(client.error());
    if (!writes_) writes_ = std::make_unique<WriteCount>(**client);
    sample.writes = writes_->take(options_.prefixes);
  }
  return sample;
}

}  // namespace etcdpp::ctl
