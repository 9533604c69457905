#include "sampler.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>
#include <utility>

#include "session.h"

namespace etcdpp::ctl {
namespace {

/// Members that take longer count as silent.
constexpr std::chrono::milliseconds kSamplePatience{2000};

std::ptrdiff_t count_out_of_reach(const ClusterReport& report) {
  return std::ranges::count(report.findings, FindingId("member-out-of-reach"), &Finding::id);
}

}  // namespace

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
  if (prefixes_ > 0 && !sample.cluster.members.empty()) {
    auto client = session_.client_before_login();
    if (!client) return std::unexpected(client.error());
    if (!writes_) writes_ = std::make_unique<WriteCount>(**client);
    sample.writes = writes_->take(prefixes_);
  }
  sample.when = std::chrono::steady_clock::now();
  return sample;
}

}  // namespace etcdpp::ctl
