#include <etcdpp/query/comparison_memo.h>

#include <utility>

namespace etcdpp::server {

void ComparisonMemo::note(const etcdserverpb::Compare& compare, Fact fact) {
  std::string key = compare.SerializeAsString();
  std::lock_guard lock(mutex_);
  const auto [at, added] = facts_.try_emplace(key);
  at->second = std::move(fact);
  if (!added) return;
  bytes_ += key.size();
  order_.push_back(std::move(key));
  while (bytes_ > kMostBytes) {
    bytes_ -= order_.front().size();
    facts_.erase(order_.front());
    order_.pop_front();
  }
}

std::optional<ComparisonMemo::Fact> ComparisonMemo::find(const etcdserverpb::Compare& compare) const {
  const std::string key = compare.SerializeAsString();
  std::lock_guard lock(mutex_);
  const auto at = facts_.find(key);
  return at == facts_.end() ? std::nullopt : std::optional(at->second);
}

}  // namespace etcdpp::server
