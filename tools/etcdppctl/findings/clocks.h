#pragma once

#include <cstdint>
#include <map>

#include "reports/cluster_report.h"

namespace etcdpp::ctl {

/// The time on which most clocks agree, that of this machine included.
struct AgreedTime {
  std::int64_t now_seconds = 0;  ///< since 1970
  /// The members whose clocks disagree, by id, with the number of seconds by which they are ahead.
  std::map<std::uint64_t, double> odd{};
};

/// Uses the clock differences that the members have measured, or else the timestamps of their /metrics responses.
AgreedTime agreed_time(const ClusterReport& report);

}  // namespace etcdpp::ctl
