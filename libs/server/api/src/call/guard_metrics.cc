#include <etcdpp/api/call/guard_metrics.h>

#include <string>

#include <etcdpp/net/guards.h>

namespace etcdpp::server {

void collect_guards(Families& families) {
  for (const auto& [reason, closed] : net::guard_counts()) {
    families.counter("etcdpp_connections_closed_total", "Connections that a limit or a malformed request has ended.",
                     static_cast<double>(closed), {{"reason", std::string(reason)}});
  }
  families.counter("etcdpp_connections_slowed_total", "Connections that were slowed down for cancelling many calls.",
                   static_cast<double>(net::slowed_connections()));
}

}  // namespace etcdpp::server
