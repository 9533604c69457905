#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>

#include <etcdpp/base/guarded.h>
#include <etcdpp/client/lease_keeper.h>
#include <etcdpp/proto/lock_queue.h>

#include "patient_client.h"
#include "session/session.h"
#include "system/stop_signals.h"

namespace etcdpp::ctl {

/// The part of this process in a lock or an election: a lease that is kept alive, and its key in a proto::LockQueue.
/// Like etcdctl, it uses keys and watches and not the services Lock and Election, so it outlives the member that it
/// asks.
///
/// SIGINT, SIGTERM and the loss of the lease end every wait.
class Candidacy {
 public:
  /// `lost` is the message for the loss of the lease or the key.
  Candidacy(Session& session, client::Client& client, std::string_view name, std::string lost);
  /// Calls withdraw().
  ~Candidacy();

  /// Gets a lease, joins the queue, and waits until this key is the first. Returns a revision at which that was so.
  Outcome<std::int64_t> win(std::int64_t ttl_seconds, std::string_view value);
  const std::string& key() const { return place_.key; }

  /// Prints the key, and waits for a signal. It fails if the key is lost before.
  Outcome<> hold();

  /// The lease cannot expire before `ttl` has passed since `since`, when its last renewal was asked for.
  struct Assurance {
    std::chrono::steady_clock::time_point since;
    std::chrono::milliseconds ttl{};
  };
  /// Waits for an assurance that is later than `known`. Returns nothing after the loss of the lease, or a stop.
  std::optional<Assurance> await_renewal(const Assurance& known, const std::stop_token& stop);
  /// Waits until the key is gone. Returns false after a stop, or if the key cannot be watched. Signals do not end it.
  bool await_deletion(const std::stop_token& stop);
  /// Whether the key is known to be gone.
  bool is_lost(const client::CallOptions& how);
  /// A signal or the loss of the lease requests this stop.
  std::stop_token interruption() const { return stop_.get_token(); }

  /// Revokes the lease, which deletes the key.
  Outcome<> withdraw();

 private:
  Outcome<std::int64_t> wait_for_turn(std::string_view value);
  void keep_alive();
  Outcome<> print_and_wait();
  /// After the loss of the lease, that is the reason of each failure.
  std::unexpected<Failure> explained(const Failure& failure) const;

  Session& session_;
  client::Client& client_;
  const proto::LockQueue queue_;
  const std::string lost_;
  std::stop_source stop_;
  StopSignals signals_{stop_};
  PatientClient patient_{client_, stop_.get_token()};
  std::int64_t lease_ = 0;
  proto::LockQueue::Place place_;
  std::atomic<bool> expired_{false};
  std::mutex mutex_;
  std::condition_variable_any renewed_;
  Assurance assurance_ ETCDPP_GUARDED_BY(mutex_);
  std::optional<client::LeaseKeeper> keeper_;
  std::jthread renewals_;
};

}  // namespace etcdpp::ctl
