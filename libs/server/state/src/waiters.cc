// This is hop 13 of a Put: see docs/LIFE_OF_A_PUT.md.
#include <etcdpp/state/waiters.h>

#include <algorithm>

namespace etcdpp::server {

bool Waiters::add(std::uint64_t id, Waiter waiter) {
  Shard& s = shard(id);
  std::lock_guard lock(s.mutex);
  const auto [place, added] = s.by_id.emplace(id, std::move(waiter));
  if (added) s.bytes += place->second.bytes;
  return added;
}

bool Waiters::waits(std::uint64_t id) const {
  const Shard& s = shard(id);
  std::lock_guard lock(s.mutex);
  return s.by_id.contains(id);
}

std::optional<Waiter> Waiters::take(std::uint64_t id) {
  Shard& s = shard(id);
  std::lock_guard lock(s.mutex);
  const auto it = s.by_id.find(id);
  if (it == s.by_id.end()) return std::nullopt;
  std::optional<Waiter> waiter(std::move(it->second));
  s.by_id.erase(it);
  s.bytes -= waiter->bytes;
  return waiter;
}

std::optional<base::Instant> Waiters::set_proposed_at(std::uint64_t id, base::Instant time) {
  Shard& s = shard(id);
  std::lock_guard lock(s.mutex);
  const auto it = s.by_id.find(id);
  if (it == s.by_id.end()) return std::nullopt;
  it->second.proposed_at = time;
  return it->second.deadline;
}

std::vector<Waiter> Waiters::take_expired(base::Instant now) { return take_until(&Waiter::deadline, now); }
std::vector<Waiter> Waiters::take_proposed_until(base::Instant time) { return take_until(&Waiter::proposed_at, time); }

std::vector<Waiter> Waiters::take_until(base::Instant Waiter::*field, base::Instant time) {
  std::vector<Waiter> expired;
  for (Shard& s : shards_) {
    std::lock_guard lock(s.mutex);
    for (auto it = s.by_id.begin(); it != s.by_id.end();) {
      if (it->second.*field > time || it->second.kept_until > time) {
        ++it;
        continue;
      }
      s.bytes -= it->second.bytes;
      expired.push_back(std::move(it->second));
      it = s.by_id.erase(it);
    }
  }
  return expired;
}

std::vector<Waiter> Waiters::take_all() { return take_expired(base::Instant::max()); }

std::size_t Waiters::size() const {
  std::size_t n = 0;
  for (const Shard& s : shards_) {
    std::lock_guard lock(s.mutex);
    n += s.by_id.size();
  }
  return n;
}

std::size_t Waiters::bytes() const {
  std::size_t sum = 0;
  for (const Shard& s : shards_) {
    std::lock_guard lock(s.mutex);
    sum += s.bytes;
  }
  return sum;
}

void AnswerBatch::add(base::Executor* home, base::Task task) {
  const auto it = std::ranges::find(batches_, home, [](const auto& b) { return b.first; });
  if (it != batches_.end()) {
    it->second.push_back(std::move(task));
    return;
  }
  batches_.emplace_back(home, std::vector<base::Task>()).second.push_back(std::move(task));
}

void AnswerBatch::answer(Waiter waiter, base::Result<ResponseMessage> result) {
  base::Executor* home = waiter.home;
  add(home, [done = std::move(waiter.done), result = std::move(result)]() mutable { done(std::move(result)); });
}

void AnswerBatch::flush() {
  for (auto& [home, batch] : batches_)
    home->post([batch = std::move(batch)]() mutable {
      for (base::Task& task : batch) task();
    });
  batches_.clear();
}

}  // namespace etcdpp::server
