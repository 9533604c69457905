#pragma once

#include <chrono>
#include <deque>
#include <optional>
#include <string>

#include <etcdpp/console/live_cluster.h>

#include "answer.h"
#include "job.h"

namespace etcdpp::console {

/// The readings of `top` of the last minutes, and the findings of `status`. It asks the cluster only while somebody
/// calls answer(), so a page that nobody has open costs the members nothing. Threads: one owner.
class ClusterReadings {
 public:
  explicit ClusterReadings(LiveCluster& cluster) : cluster_(cluster) {}

  Answer answer();

 private:
  using Clock = std::chrono::steady_clock;
  struct Reading {
    Json status, top;
  };

  void keep_reading();
  void keep_examining();

  LiveCluster& cluster_;

  Clock::time_point last_call_{};
  std::optional<Job<Reading>> reader_;
  Clock::time_point next_reading_{};
  std::optional<base::Result<Json>> status_;
  std::deque<Json> readings_;
  /// Nothing was measured for a while since the last reading.
  bool paused_ = false;

  std::optional<Job<Json>> examiner_;
  Clock::time_point next_examination_{};
  /// The gist of the status when the last examination began, and its result.
  std::string examined_gist_;
  std::optional<Json> findings_;
};

}  // namespace etcdpp::console
