#pragma once

#include <cstdint>
#include <map>

#include "reports/cluster_report.h"

namespace etcdpp::ctl {

/// The time on which most clocks agree, that of this machine included.
struct AgreedTime {
  std::int64_t now_seconds = 0;  ///< since 1970
  /// By how many seconds the clocks of the other members are ahead of it.
  std::map<std::uint64_t, double> odd{};
};

/// It uses what the members have measured among themselves, or else the dates of their pages.
AgreedTime agreed_time(const ClusterReport& report);

}  // namespace etcdpp::ctl
