#include "prober.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <etcdpp/base/rfc3339.h>
#include <etcdpp/transport/peer_checks.h>

namespace etcdpp::transport {
namespace {

static_assert(kPeerCheckInterval < net::HttpClient::kIdleTime, "a probe over a new connection would measure its handshakes too");
constexpr std::size_t kRememberedProbes = 3;
constexpr std::chrono::seconds kLargestClockDifference{1};

}  // namespace

std::string probe_answer(std::int64_t wall_milliseconds) { return "{\"OK\":true,\"Now\":\"" + base::rfc3339(wall_milliseconds) + "\"}\n"; }

std::optional<std::int64_t> probed_time(std::string_view answer) {
  constexpr std::string_view kField = "\"Now\":\"";
  const std::size_t field = answer.find(kField);
  if (field == std::string_view::npos) return std::nullopt;
  answer.remove_prefix(field + kField.size());
  return base::parse_rfc3339(answer.substr(0, answer.find('"')));
}

std::chrono::milliseconds least_clock_difference(std::int64_t theirs, std::int64_t ours, base::Duration round_trip) {
  // The peer has read its clock at some moment of the round trip.
  const std::chrono::milliseconds lowest(theirs - ours);
  return std::clamp(std::chrono::milliseconds::zero(), lowest, lowest + std::chrono::ceil<std::chrono::milliseconds>(round_trip));
}

Prober::Prober(PeerLink& link) : link_(link) { link_.context.thread.arm(*this, link_.context.thread.now() + kPeerCheckInterval); }

void Prober::connected() {
  if (latest_.empty() && !call_) link_.context.thread.arm(*this, link_.context.thread.now());
}

void Prober::next() {
  call_.reset();
  link_.context.thread.arm(*this, next_peer_check(link_.context.thread.now()));
}

void Prober::on_timer() {
  net::OutgoingRequest request;
  request.target = "/raft/probing";
  asked_at_ = link_.context.thread.clock().now();
  status_ = 0;
  text_.clear();
  call_ = link_.context.client->send(link_.urls.pick(), std::move(request), *this);
}

void Prober::on_end() {
  if (status_ != 200) return on_failed("status " + std::to_string(status_));
  const std::int64_t ours = link_.context.thread.clock().wall_milliseconds();
  const base::Duration round_trip = link_.context.thread.clock().now() - asked_at_;
  if (latest_.size() == kRememberedProbes) latest_.pop_front();
  latest_.push_back(round_trip);
  link_.context.ledger.change(link_.id, [&](PeerNumbers& numbers) {
    numbers.round_trips.add(round_trip, PeerNumbers::kFirstRoundTripBucket);
    numbers.round_trip = std::ranges::min(latest_);
  });
  healthy_ = true;
  if (const auto theirs = probed_time(text_)) compare_clocks(least_clock_difference(*theirs, ours, round_trip));
  next();
  // The first probe had to connect. The second one finds the connection open.
  if (latest_.size() == 1) link_.context.thread.arm(*this, link_.context.thread.now());
}

void Prober::compare_clocks(std::optional<std::chrono::milliseconds> difference) {
  link_.context.ledger.change(link_.id, [&](PeerNumbers& numbers) { numbers.clock_difference = difference; });
  if (!difference) return;
  const bool agree = std::chrono::abs(*difference) <= kLargestClockDifference;
  if (std::exchange(clocks_agree_, agree) && !agree) {
    link_.context.logger.warn("prober found high clock drift", {{"remote-peer-id", base::hex(link_.id)}, {"clock-drift", std::to_string(-difference->count()) + "ms"}});
  }
}

void Prober::on_failed(const std::string& why) {
  compare_clocks(std::nullopt);
  if (std::exchange(healthy_, false)) {
    link_.context.logger.warn("prober detected unhealthy status", {{"remote-peer-id", base::hex(link_.id)}, {"error", why}});
  }
  next();
}

}  // namespace etcdpp::transport
