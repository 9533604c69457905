#pragma once

#include <cstddef>
#include <memory>

#include "cluster_survey.h"
#include "probes/write_count.h"
#include "reports/top_reading.h"
#include "system/failure.h"

namespace etcdpp::ctl {

/// Takes the samples of `top` and `ui`. Threads: one call at a time.
class Sampler {
 public:
  /// With `prefixes` 0, it does not watch the keys.
  Sampler(Session& session, std::size_t prefixes) : session_(session), survey_(session), prefixes_(prefixes) {}

  Outcome<TopSample> take();

 private:
  Session& session_;
  ClusterSurvey survey_;
  const std::size_t prefixes_;
  std::unique_ptr<WriteCount> writes_;
  std::ptrdiff_t out_of_reach_ = 0;  // members, in the last sample
};

}  // namespace etcdpp::ctl
