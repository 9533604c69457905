#pragma once

#include <mutex>
#include <optional>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/base/result.h>
#include <etcdpp/objects/store.h>

namespace etcdpp::objects {

/// Decides how long a restore waits for a bucket that is unavailable, and reports the wait. All handles of a store
/// share one, so that parallel downloads have one deadline and print one message. Threads: any.
class Availability {
 public:
  /// A response has shown that the address belongs to an S3 server.
  void note_server();
  /// A listing or a download has made progress, which ends an outage.
  void note_progress();
  /// Succeeds if the caller should go on waiting after `error`, and warns every 15 s. Fails with kOutage when the
  /// timeout has passed, and with `error` if the options allow no wait.
  base::Result<> keep_waiting(const base::Error& error, const StoreOptions& options, base::Instant now);

 private:
  std::mutex mutex_;
  bool server_exists_ ETCDPP_GUARDED_BY(mutex_) = false;
  std::optional<base::Instant> down_since_ ETCDPP_GUARDED_BY(mutex_);
  base::Instant next_warning_ ETCDPP_GUARDED_BY(mutex_) = base::Instant::min();
};

}  // namespace etcdpp::objects
