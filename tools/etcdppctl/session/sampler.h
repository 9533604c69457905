#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>

#include "cluster_survey.h"
#include "probes/write_count.h"
#include "reports/top_reading.h"
#include "system/failure.h"

namespace etcdpp::ctl {

/// Takes the samples of `top` and `ui`. Threads: one call at a time.
class Sampler {
 public:
  struct Options {
    std::size_t clients = 0;   ///< The max rows in each table of clients.
    std::size_t prefixes = 0;  ///< The same for prefixes.
    /// Whether to watch all keys for the written prefixes while a member cannot tell them.
    bool may_watch = false;
    /// The time that the rates of clients cover. The default is the time since the previous sample.
    std::optional<std::chrono::milliseconds> window{};
  };
  Sampler(Session& session, const Options& options) : session_(session), survey_(session), options_(options) {}

  Outcome<TopSample> take();

 private:
  /// Adds the clients to a sample. Returns false if no member has told them, or if one cannot for more than a moment.
  bool ask_for_clients(TopSample& sample);

  Session& session_;
  ClusterSurvey survey_;
  const Options options_;
  std::chrono::steady_clock::time_point clients_asked_at_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point denied_until_{};
  std::unique_ptr<WriteCount> writes_;
  std::ptrdiff_t out_of_reach_ = 0;  // members, in the last sample
};

}  // namespace etcdpp::ctl
