#include <etcdpp/mvcc/view.h>

#include <algorithm>

namespace etcdpp::mvcc {

Views::~Views() {
  for (Published& store : published_)
    while (!store.views.empty()) store.release_oldest();
}

ViewRef Views::current() const {
  std::lock_guard lock(mutex_);
  if (!current_) return {};
  current_->readers.fetch_add(1, std::memory_order_relaxed);
  return ViewRef(current_);
}

// This reads the newest View itself. A separate number could be newer than the View.
std::int64_t Views::revision() const {
  std::lock_guard lock(mutex_);
  return current_ ? current_->view.revision : 0;
}

void Views::publish(View view, const std::shared_ptr<TreeIndex>& index, TreeIndex::Garbage garbage) {
  const bool first = published_.empty() || published_.back().index != index;
  if (first) published_.push_back({index, {}});
  auto& views = published_.back().views;
  // The memory to which the old View refers and the new one does not.
  if (first) index->reclaim(std::move(garbage));
  else views.back()->garbage = std::move(garbage);
  auto next = std::make_unique<HeldView>();
  next->view = std::move(view);
  HeldView* newest = next.get();
  views.push_back(std::move(next));
  {
    std::lock_guard lock(mutex_);
    current_ = newest;
  }
  // Before the compact revision, so that a reader which sees that of the new store also sees that it is a new one.
  store_.store(newest->view.store, std::memory_order_relaxed);
  applied_index_.store(newest->view.applied_index, std::memory_order_release);
  compact_revision_.store(newest->view.compact_revision, std::memory_order_release);
  if (!first) return;
  hashes_.clear();
  pins_.begin_store(newest->view.store);
}

void Views::Published::release_oldest() {
  index->reclaim(std::move(views.front()->garbage));
  views.pop_front();
}

void Views::discard_large_buffers(View& unread) {
  constexpr std::size_t kManyRows = 100'000;
  const auto discard_if_large = [this](std::shared_ptr<const backend::WriteBuffer>& buffer) {
    if (discard_ && buffer.use_count() == 1 && buffer->rows() > kManyRows) discard_(std::move(buffer));
  };
  std::ranges::for_each(unread.buffers.frozen, discard_if_large);
  discard_if_large(unread.buffers.active);
}

// Only the newest View gets new readers, apart from copies that an existing reader makes. An older View without readers
// therefore stays without. But still older Views may use its garbage, so the oldest is released first, and the first
// one with a reader ends the loop.
void Views::reclaim() {
  while (!published_.empty()) {
    Published& oldest = published_.front();
    const std::size_t kept = published_.size() == 1 ? 1 : 0;
    while (oldest.views.size() > kept && oldest.views.front()->readers.load(std::memory_order_acquire) == 0) {
      discard_large_buffers(oldest.views.front()->view);
      oldest.release_oldest();
    }
    if (!oldest.views.empty()) return;
    std::shared_ptr<const TreeIndex> unread = std::move(oldest.index);
    published_.pop_front();
    if (discard_) discard_(std::move(unread));
  }
}

std::size_t Views::held() const {
  std::size_t views = 0;
  for (const Published& store : published_) views += store.views.size();
  return views;
}

}  // namespace etcdpp::mvcc
