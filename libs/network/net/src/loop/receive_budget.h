#pragma once

#include <cstddef>

#include <etcdpp/net/io_thread.h>

namespace etcdpp::net {

class ReceiveBudget;
class ReceiveShare;

/// The permission of a call to hold a message that arrives in parts. Until the permission is granted, the window of the
/// call stays closed, so the call holds at most one stream window. Calls derive from this class, so that asking and
/// releasing allocate nothing.
class ReceiveGrant {
 public:
  ReceiveGrant() = default;
  ReceiveGrant(const ReceiveGrant&) = delete;
  ReceiveGrant& operator=(const ReceiveGrant&) = delete;

  bool granted() const { return state_ == State::kGranted; }
  bool waiting() const { return state_ == State::kWaiting; }

 protected:
  virtual ~ReceiveGrant() = default;
  /// Called when the permission is granted after a wait.
  virtual void on_granted() = 0;

 private:
  friend class ReceiveBudget;
  friend class ReceiveShare;
  enum class State { kNone, kWaiting, kGranted };
  State state_ = State::kNone;
  std::size_t size_ = 0;
  ReceiveGrant* next_ = nullptr;
  ReceiveGrant* previous_ = nullptr;
};

/// The memory for partly received messages of all connections of an I/O thread.
class ReceiveBudget {
 public:
  explicit ReceiveBudget(std::size_t limit) : limit_(limit) {}
  std::size_t used() const { return used_; }

 private:
  friend class ReceiveShare;
  const std::size_t limit_;
  std::size_t used_ = 0;
  ReceiveShare* first_ = nullptr;  // the shares that are waiting, in their order
  ReceiveShare* last_ = nullptr;
};

/// The part of one connection. The waiting calls of a connection are served in order of arrival, and the connections
/// take turns. So a connection that uses all of its share does not block others. Threads: the I/O thread.
class ReceiveShare {
 public:
  ReceiveShare(ReceiveBudget& budget, std::size_t limit) : budget_(budget), limit_(limit) {}
  ReceiveShare(const ReceiveShare&) = delete;
  ReceiveShare& operator=(const ReceiveShare&) = delete;
  ~ReceiveShare() { leave_turn(); }

  /// Returns true if the permission is granted at once. Otherwise the grant waits. A size above the limits is granted
  /// when nothing else is held.
  bool ask(ReceiveGrant& grant, std::size_t size) {
    grant.size_ = size;
    if (first_ == nullptr && fits(size)) {
      take(grant);
      return true;
    }
    grant.state_ = ReceiveGrant::State::kWaiting;
    grant.next_ = nullptr;
    grant.previous_ = last_;
    (last_ != nullptr ? last_->next_ : first_) = &grant;
    last_ = &grant;
    enter_turn();
    return false;
  }

  /// Returns the memory, or stops waiting. Then it serves those who wait.
  void release(ReceiveGrant& grant) {
    if (grant.state_ == ReceiveGrant::State::kNone) return;
    if (grant.granted()) {
      used_ -= grant.size_;
      budget_.used_ -= grant.size_;
    } else {
      unlink(grant);
    }
    grant.state_ = ReceiveGrant::State::kNone;
    serve();
  }

  /// A complete request of this size waits in a queue of the server. That delays further grants to this connection.
  void add_queued(std::size_t size) { queued_ += size; }
  void remove_queued(std::size_t size) {
    queued_ -= size;
    serve();
  }

  /// A call that has to wait for its grant is refused if the waiting calls of the thread hold more than this.
  std::size_t max_waiting_bytes() const { return 5 * budget_.limit_; }

  std::size_t used() const { return used_; }
  /// Whether to end a call whose message has stalled for `stalled_for`. That is so if another call waits for memory,
  /// and `io` was reading all that time, so that the stall is the sender's fault.
  bool ends_stalled_call(const IoThread& io, base::Duration stalled_for) const {
    return budget_.first_ != nullptr && io.attentive_for() >= stalled_for;
  }

 private:
  bool fits(std::size_t size) const {
    const std::size_t held = queued_ + used_;
    if (held != 0 && held + size > limit_) return false;
    return budget_.used_ == 0 || budget_.used_ + size <= budget_.limit_;
  }
  void take(ReceiveGrant& grant) {
    grant.state_ = ReceiveGrant::State::kGranted;
    used_ += grant.size_;
    budget_.used_ += grant.size_;
  }
  void unlink(ReceiveGrant& grant) {
    (grant.previous_ != nullptr ? grant.previous_->next_ : first_) = grant.next_;
    (grant.next_ != nullptr ? grant.next_->previous_ : last_) = grant.previous_;
    if (first_ == nullptr) leave_turn();
  }
  void serve() {
    // Goes around the connections at most once. Each one gets one grant, and moves to the end of the queue.
    ReceiveShare* stop = budget_.last_;
    for (ReceiveShare* share = budget_.first_; share != nullptr;) {
      ReceiveShare* next = share->next_;
      const bool last = share == stop;
      ReceiveGrant& grant = *share->first_;
      if (share->fits(grant.size_)) {
        share->unlink(grant);
        share->take(grant);
        if (share->first_ != nullptr) {
          share->leave_turn();
          share->enter_turn();
        }
        grant.on_granted();
      }
      if (last) break;
      share = next;
    }
  }
  void enter_turn() {
    if (in_turn_) return;
    in_turn_ = true;
    next_ = nullptr;
    previous_ = budget_.last_;
    (previous_ != nullptr ? previous_->next_ : budget_.first_) = this;
    budget_.last_ = this;
  }
  void leave_turn() {
    if (!in_turn_) return;
    in_turn_ = false;
    (previous_ != nullptr ? previous_->next_ : budget_.first_) = next_;
    (next_ != nullptr ? next_->previous_ : budget_.last_) = previous_;
  }

  ReceiveBudget& budget_;
  const std::size_t limit_;
  std::size_t used_ = 0;
  std::size_t queued_ = 0;
  ReceiveGrant* first_ = nullptr;
  ReceiveGrant* last_ = nullptr;
  bool in_turn_ = false;
  ReceiveShare* next_ = nullptr;
  ReceiveShare* previous_ = nullptr;
};

}  // namespace etcdpp::net
