#pragma once

#include <array>
#include <atomic>
#include <string_view>

#include <etcdpp/metrics/counter.h>
#include <etcdpp/metrics/families.h>

namespace etcdpp::server {

/// The results of the checks for /livez and /readyz: etcd_server_healthcheck and etcd_server_healthchecks_total. As in
/// etcd, a check appears after it has run once. Threads: any.
class HealthCheckCounts {
 public:
  struct Check {
    std::string_view type;  ///< "livez", "readyz"
    std::string_view name;
  };
  static constexpr std::array kChecks{Check{"livez", "serializable_read"},   Check{"readyz", "data_corruption"},
                                      Check{"readyz", "serializable_read"},  Check{"readyz", "linearizable_read"},
                                      Check{"readyz", "non_learner"},        Check{"readyz", "database_commit"}};

  void count(std::string_view type, std::string_view name, bool success);
  void collect(Families& families) const;

 private:
  struct Count {
    std::atomic<bool> last_success{false};
    Counter successes, errors;
  };
  std::array<Count, kChecks.size()> counts_;
};

}  // namespace etcdpp::server
