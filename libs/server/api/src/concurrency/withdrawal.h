#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/proto/lock_queue.h>

#include "operation.h"

namespace etcdpp::server {

/// Deletes the key of a Contender whose call has ended, unless another call has claimed the key since.
///
/// A claim keeps the value of the key, so a write that changes the value is a Proclaim, after which the key is still
/// this call's. Members of etcd and of 0.1.2 also change the value for a second Campaign. Therefore a key that
/// somebody else has written is deleted only while it waits behind another one, which takes a lock from nobody.
///
/// If it fails, the key ends with its lease.
class Withdrawal final : public Operation {
 public:
  /// The contender has written the key at `written_at`, when it had this value.
  Withdrawal(const Operation& contender, proto::LockQueue queue, proto::LockQueue::Place place, std::int64_t written_at,
             std::string value);

 private:
  void begin() override { remove(); }
  void remove();
  void on_refused(const etcdserverpb::TxnResponse& answer);
  /// Examines the writes to the key up to its current version `now`.
  void follow_writes(const mvccpb::KeyValue& now);

  const proto::LockQueue queue_;
  const proto::LockQueue::Place place_;
  std::int64_t unclaimed_until_;  // the revision of a write, and its value
  std::string value_;
  std::optional<proto::LockQueue::Place> ahead_;
  int rounds_left_ = 100;  // bounds the retries if a candidate calls Proclaim continuously
  LocalWatch writes_;
};

}  // namespace etcdpp::server
