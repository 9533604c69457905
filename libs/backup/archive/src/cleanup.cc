#include <etcdpp/archive/cleanup.h>

#include <algorithm>
#include <iterator>

#include <etcdpp/objects/errc.h>

namespace etcdpp::archive {
namespace {

constexpr base::Duration kMaxCleanupStep = std::chrono::seconds(3);
constexpr base::Duration kMinCleanupPause = std::chrono::seconds(1);
constexpr base::Duration kCleanupWarningInterval = std::chrono::hours(1);

}  // namespace

void Cleanup::expire(const Listing& listing, std::uint64_t cutoff) {
  const base::Result<Expiry> plan = plan_expiry(listing, cutoff);
  if (plan && *plan == queued_plan_) return;
  // The base snapshot that made these objects unnecessary may be gone.
  std::erase_if(queue_, [](const auto& queued) { return queued.second == Reason::kExpired; });
  queued_plan_ = {};
  if (!plan) return report(plan.error());
  if (plan->keep_from.empty()) return;
  const Folder folder{writer_, store_, listing.timeline};
  const auto listed = folder.list([&](const Item& item, const objects::Object& object) {
    if (plan->includes(item)) enqueue(object.name, Reason::kExpired);
  });
  if (!listed) return report(listed.error());
  queued_plan_ = *plan;
}

void Cleanup::enqueue(const std::string& path, Reason reason) {
  queue_.emplace(path, reason);
  if (queue_.size() > kMaxQueued) queue_.erase(std::prev(queue_.end()));
}

void Cleanup::clear() {
  queue_.clear();
  queued_plan_ = {};
  pass_ = {};
}

void Cleanup::step() {
  const base::Instant began = writer_.clock.now();
  if (queue_.empty() || began < next_pass_) return;
  for (auto next = queue_.lower_bound(pass_.next_path); next != queue_.end();) {
    pass_.next_path = next->first;
    if (writer_.clock.now() - began >= kMaxCleanupStep) return;
    const auto removed = store_.remove(next->first);
    if (removed) {
      if (next->second == Reason::kExpired) ++pass_.expired;
      pass_.max_skip = 1;
      queued_plan_ = {};
      next = queue_.erase(next);
      continue;
    }
    report(removed.error());
    pass_.failed = true;
    // The distance is random, so that every object gets its turn in some pass.
    std::ranges::advance(next, static_cast<std::ptrdiff_t>(1 + random_.below(pass_.max_skip)), queue_.end());
    pass_.max_skip = std::min<std::uint64_t>(2 * pass_.max_skip, kMaxQueued);
  }
  finish_pass();
}

void Cleanup::finish_pass() {
  if (pass_.expired != 0) writer_.logger.info("deleted expired objects of the archive", {{"count", pass_.expired}});
  if (pass_.failed) {
    pause_ = std::min(std::max(2 * pause_, kMinCleanupPause), max_pause_);
  } else if (pause_ != base::Duration{}) {
    writer_.logger.info("the cleanup of the archive has resumed");
    pause_ = {};
    next_warning_ = {};
  }
  next_pass_ = writer_.clock.now() + pause_;
  pass_ = {};
}

void Cleanup::report(const base::Error& error) {
  if (error.code == objects::Errc::kCancelled) return;
  ++failures_;
  if (writer_.clock.now() < next_warning_) return;
  next_warning_ = writer_.clock.now() + kCleanupWarningInterval;
  writer_.logger.warn(
      "old objects could not be deleted from the archive; backups are not affected, and the member will retry. Check "
      "its permission to delete, and any lock on the bucket",
      {{"archive", store_.address("")}, {"error", error.message()}});
}

}  // namespace etcdpp::archive
