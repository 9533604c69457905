#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <mutex>
#include <utility>

#include <etcdpp/base/guarded.h>

namespace etcdpp::mvcc {

class Pins;

/// Keeps one revision of the history from being compacted, until the Pin is destroyed or the store is replaced.
class Pin {
 public:
  Pin() = default;
  Pin(Pin&& other) noexcept : pins_(std::exchange(other.pins_, nullptr)), revision_(other.revision_), store_(other.store_) {}
  Pin& operator=(Pin&& other) noexcept {
    std::swap(pins_, other.pins_);
    std::swap(revision_, other.revision_);
    std::swap(store_, other.store_);
    return *this;
  }
  ~Pin() { release(); }

  void release();
  /// Another pin of the same revision.
  Pin again() const;
  bool held() const { return pins_ != nullptr; }
  std::int64_t revision() const { return revision_; }
  /// The number of the store to which the revision belongs (View::store). RangeReader::check() compares it with that of its View.
  std::uint64_t store() const { return store_; }

 private:
  friend class Pins;
  Pin(Pins* pins, std::int64_t revision, std::uint64_t store) : pins_(pins), revision_(revision), store_(store) {}
  Pins* pins_ = nullptr;
  std::int64_t revision_ = 0;
  std::uint64_t store_ = 0;
};

/// Tells the holder of a long-lived pin that a compaction waits for the pin, so that the holder can hurry or give up.
///
/// `waits` is called at most once during the life of this object. It runs with the mutex of the pins held, so it may
/// only post a task. It runs in the thread of the apply loop, or in the constructor if a compaction is already waiting.
/// It is also called when the store is replaced.
class PinNotice {
 public:
  PinNotice(Pins& pins, std::int64_t revision, std::function<void()> waits);
  PinNotice(const PinNotice&) = delete;
  PinNotice& operator=(const PinNotice&) = delete;
  ~PinNotice();

 private:
  friend class Pins;
  Pins& pins_;
  const std::function<void()> waits_;
  // The mutex of the pins protects this.
  std::multimap<std::int64_t, PinNotice*>::iterator place_;
  bool told_ = false;
};

/// The revisions that unfinished answers still need.
///
/// For new readers, a compaction to N takes effect at once. But its job, which removes index entries and rows, waits
/// until no revision below N is pinned. Threads: any. The holder of a pin decides how long to hold it. If it waits for
/// a client meanwhile, it uses a PinNotice, and releases the pin soon after the notice (see RowProducer in the server).
///
/// A pin belongs to the store that was the present one when it was taken. After that store is replaced, the pin protects
/// nothing, and no compaction waits for it.
class Pins {
 public:
  /// Pins a revision of the present store.
  Pin pin(std::int64_t revision) {
    std::lock_guard lock(mutex_);
    ++held_[revision];
    return {this, revision, store_};
  }
  /// Pins a revision that was read from a View of `store`.
  Pin pin(std::int64_t revision, std::uint64_t store) {
    std::lock_guard lock(mutex_);
    if (store == store_) ++held_[revision];
    return {this, revision, store};
  }
  /// The oldest pinned revision, or the largest number if there is none.
  std::int64_t lowest() const {
    std::lock_guard lock(mutex_);
    return lowest_held();
  }

  /// A new store replaces the present one. All pins end, and the holders of notices are told.
  void begin_store(std::uint64_t store);
  /// Whether a compaction to `revision` has to wait for a pin. If so, the holders of notices are told.
  bool hold_back(std::int64_t revision);
  /// `let_go` is called when the last pin that blocks a compaction is released. Set it before there are pins.
  /// Threads: any.
  void on_let_go(std::function<void()> let_go) { let_go_ = std::move(let_go); }

 private:
  friend class Pin;
  friend class PinNotice;
  std::int64_t lowest_held() const ETCDPP_WITH_LOCK(mutex_) { return held_.empty() ? std::numeric_limits<std::int64_t>::max() : held_.begin()->first; }
  void release(std::int64_t revision, std::uint64_t store);
  void tell_below(std::int64_t revision) ETCDPP_WITH_LOCK(mutex_);

  std::function<void()> let_go_;
  mutable std::mutex mutex_;
  std::uint64_t store_ ETCDPP_GUARDED_BY(mutex_) = 0;
  std::map<std::int64_t, std::size_t> held_ ETCDPP_GUARDED_BY(mutex_);
  std::multimap<std::int64_t, PinNotice*> notices_ ETCDPP_GUARDED_BY(mutex_);  // those not called yet
  std::int64_t waiting_ ETCDPP_GUARDED_BY(mutex_) = 0;  // the revision of the waiting compaction; 0 if there is none
};

inline void Pin::release() {
  if (pins_) std::exchange(pins_, nullptr)->release(revision_, store_);
}

inline Pin Pin::again() const { return pins_ ? pins_->pin(revision_, store_) : Pin(nullptr, revision_, store_); }

}  // namespace etcdpp::mvcc
