#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>

#include <etcdserverpb/rpc.pb.h>

#include <etcdpp/base/guarded.h>
#include <etcdpp/base/result.h>

namespace etcdpp::client {

class Client;

/// Keeps one lease alive. It renews the lease after each third of its time to live, on any endpoint that answers.
///
/// Threads: one thread calls next(); any may call stop().
/// Errors: next() returns Errc::kLeaseExpired if the server says that the lease does not exist, or if its time has
/// passed without a successful renewal. It returns Errc::kClosed after stop(), and any status that a retry cannot
/// change, such as a failed authentication. The class is like etcd's clientv3.Lease.KeepAlive for one lease, but opens a short stream for
/// each renewal instead of one stream for all.
class LeaseKeeper {
 public:
  LeaseKeeper(Client& client, std::int64_t lease_id);

  /// Waits until a renewal is due, renews the lease and returns the answer. The first renewal is due at once.
  base::Result<etcdserverpb::LeaseKeepAliveResponse> next();

  /// When the renewal that next() has returned last was sent. The lease lasts at least its time to live from then.
  std::chrono::steady_clock::time_point sent_at() const { return sent_at_; }

  /// Makes next() return. The lease is no longer renewed, and expires.
  void stop();

 private:
  bool wait_until(std::chrono::steady_clock::time_point when);

  Client& client_;
  const std::int64_t lease_id_;
  std::chrono::steady_clock::time_point due_;
  std::chrono::steady_clock::time_point expires_;
  std::chrono::steady_clock::time_point sent_at_;

  std::mutex mutex_;
  std::condition_variable stopping_;
  bool stopped_ ETCDPP_GUARDED_BY(mutex_) = false;
};

}  // namespace etcdpp::client
