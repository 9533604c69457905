#include <etcdpp/usage/lease_holders.h>

#include <algorithm>
#include <chrono>

#include <etcdpp/base/random.h>

namespace etcdpp::usage {
namespace {

constexpr std::uint32_t kMaxLeaseWeight = 1u << 20;
/// While leases are sampled, this is how soon it is noticed that there are few again.
constexpr base::Duration kPruneInterval = std::chrono::seconds(10);

}  // namespace

bool LeaseHolders::is_sampled(std::int64_t id) const {
  return (base::Random(static_cast<std::uint64_t>(id)).next() & (weight_ - 1)) == 0;
}

void LeaseHolders::note(std::int64_t id, const ClientRef& client, base::Instant now) {
  if (holders_.size() >= kMaxLeases || (weight_ > 1 && now - pruned_at_ >= kPruneInterval)) prune(now);
  if (is_sampled(id)) holders_.insert_or_assign(id, Holder{client, now, weight_});
}

void LeaseHolders::prune(base::Instant now) {
  pruned_at_ = now;
  std::erase_if(holders_, [this](const auto& entry) { return !exists_(entry.first); });
  std::uint64_t leases = 0;
  for (const auto& [id, holder] : holders_) leases += holder.weight;
  while (weight_ > 1 && leases / weight_ < kMaxLeases / 4) weight_ /= 2;
  while (holders_.size() > kMaxLeases / 4 * 3) {
    // Only ids that were chosen for their hashes get here.
    if (weight_ == kMaxLeaseWeight) return holders_.clear();
    weight_ *= 2;
    std::erase_if(holders_, [this](const auto& entry) { return !is_sampled(entry.first); });
    for (auto& [id, holder] : holders_) holder.weight = std::max(holder.weight, weight_);
  }
}

std::vector<LeaseSample> LeaseHolders::samples(base::Instant now) {
  prune(now);
  std::vector<LeaseSample> all;
  all.reserve(holders_.size());
  for (const auto& [id, holder] : holders_) {
    const auto age_ms = static_cast<std::uint64_t>((now - holder.noted_at) / std::chrono::milliseconds(1));
    all.push_back({id, holder.client, age_ms, holder.weight});
  }
  return all;
}

}  // namespace etcdpp::usage
