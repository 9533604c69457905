#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/proto/lock_queue.h>

#include "operation.h"

namespace etcdpp::server {

/// A fixed-size cache of the keys to which this member has granted a lock or an election, identified by their create
/// revisions. Threads: any.
class Winners {
 public:
  void add(std::int64_t revision) { slot(revision) = revision; }
  bool contains(std::int64_t revision) { return slot(revision) == revision; }

 private:
  std::atomic<std::int64_t>& slot(std::int64_t revision) {
    return slots_[static_cast<std::size_t>(revision) % slots_.size()];
  }
  std::array<std::atomic<std::int64_t>, 4096> slots_{};
};

/// A call of Lock or Campaign: it joins a proto::LockQueue, and is answered when its key is the first.
///
/// A call that ends before that starts a Withdrawal to delete its key. Its client may have retried with the same lease,
/// which means the same key, and at any member. Two rules keep the late deletion from taking a lock away from that
/// second call:
/// 1. A call wins only if the last write of the key was its own, or if the key is among the Winners. So a call that
///    finds the key claims it: it writes the key again, with the value that it has.
/// 2. A call withdraws only the key that it has created, or that it has claimed behind another one.
///
/// A member cannot know whether the client still listens, and may have been frozen for any time. Two more rules keep
/// such a call from undoing what its client has done since:
/// 3. Once a call has created or claimed its key, it writes no value and creates no key.
/// 4. An existing key is written only if it is unchanged since the call has read it.
class Contender final : public Operation {
 public:
  struct Parameters {
    std::string name;
    std::int64_t lease = 0;
    std::optional<std::string> proposal;  ///< only for an election
  };
  Contender(OperationRegistry& operations, net::CallRef call, const Caller& caller, Winners& winners,
            Parameters parameters);

 private:
  void begin() override { join(); }
  void on_cancelled() override { leave(); }

  void join();
  void on_joined(const Answer& answer);
  /// `found_at` is the key's mod revision.
  void propose(std::int64_t found_at);
  void claim(std::int64_t found_at);
  void look();
  void on_looked(const Answer& answer);
  void wait_behind(const std::string& key, std::int64_t after);
  void stop_waiting();
  void win(const etcdserverpb::ResponseHeader& header);
  void fail(const base::Error& error);
  void leave();
  void withdraw(proto::LockQueue::Place place, std::int64_t written_at);

  Winners& winners_;
  const Parameters parameters_;
  const proto::LockQueue queue_;
  proto::LockQueue::Place place_;
  etcdserverpb::ResponseHeader header_of_joining_;
  std::int64_t proposed_to_ = 0;  // the create revision of the key to which the proposal was written
  std::int64_t written_at_ = 0;   // when this call has created or claimed the key
  LocalWatch ahead_;
  LocalWatch own_;
};

}  // namespace etcdpp::server
