#include <etcdpp/relay/endpoints.h>

#include <algorithm>
#include <utility>

namespace etcdpp::relay {
namespace {

constexpr base::Duration kKnockTime = std::chrono::seconds(3);

}  // namespace

Endpoints::Endpoints(net::IoThread& thread, const std::vector<net::ServiceRecord>& records, base::Duration retry_delay,
                     std::uint64_t seed, base::Logger& logger)
    : thread_(thread), retry_delay_(retry_delay), logger_(logger), random_(seed) {
  endpoints_.reserve(records.size());
  for (const net::ServiceRecord& record : records) endpoints_.push_back({record});
}

std::optional<std::string> Endpoints::choose(std::span<const std::string> failed) {
  const auto rank = [](const Endpoint* endpoint) { return std::pair(!endpoint->active, endpoint->record.priority); };
  std::vector<const Endpoint*> best;
  for (const Endpoint& endpoint : endpoints_) {
    if (std::ranges::count(failed, endpoint.record.target) != 0) continue;
    if (!best.empty() && rank(&endpoint) < rank(best.front())) best.clear();
    if (best.empty() || rank(&endpoint) == rank(best.front())) best.push_back(&endpoint);
  }
  if (best.empty()) return std::nullopt;

  std::uint64_t weights = 0;
  std::vector<const Endpoint*> unweighted;
  for (const Endpoint* endpoint : best) {
    weights += endpoint->record.weight;
    if (endpoint->record.weight == 0) unweighted.push_back(endpoint);
  }
  if (weights == 0 || (!unweighted.empty() && random_.one_in(100))) {
    return unweighted[turn_++ % unweighted.size()]->record.target;
  }
  auto chosen = best.begin();
  for (std::uint64_t left = random_.below(weights); left >= (*chosen)->record.weight; ++chosen) {
    left -= (*chosen)->record.weight;
  }
  return (*chosen)->record.target;
}

void Endpoints::on_connected(const std::string& address) {
  for (Endpoint& endpoint : endpoints_) {
    if (endpoint.record.target != address || std::exchange(endpoint.active, true)) continue;
    logger_.info("activated", {{"address", address}});
  }
}

void Endpoints::on_failed(const std::string& address, const std::string& why) {
  for (Endpoint& endpoint : endpoints_) {
    if (endpoint.record.target != address || !std::exchange(endpoint.active, false)) continue;
    logger_.warn("deactivated endpoint", {{"address", address}, {"error", why}});
  }
  if (!armed()) thread_.arm(*this, thread_.now() + retry_delay_);
}

void Endpoints::on_timer() {
  for (Endpoint& endpoint : endpoints_) {
    if (endpoint.active) continue;
    thread_.arm(*this, thread_.now() + retry_delay_);
    if (endpoint.knock) continue;
    const auto done = [this, &endpoint](bool) {
      if (std::exchange(endpoint.knock, nullptr)->accepted()) return on_connected(endpoint.record.target);
      logger_.warn("failed to activate endpoint (stay inactive for another interval)",
                   {{"address", endpoint.record.target}});
    };
    endpoint.knock = std::make_unique<net::Knock>(thread_, "http://" + endpoint.record.target, kKnockTime, done);
  }
}

}  // namespace etcdpp::relay
