#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/random.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/knock.h>
#include <etcdpp/net/relay.h>
#include <etcdpp/net/service_records.h>

namespace etcdpp::relay {

/// The members behind `etcdppd gateway`, and the choice of one for each client. A net::Listener passes the bytes on.
///
/// The choice follows RFC 2782: only the active endpoints with the lowest priority count. They get clients in
/// proportion to their weights. Those without a weight take turns, and get one client in a hundred if others have one.
///
/// An endpoint that accepts no connection becomes inactive. It is tried every `retry_delay`, and by clients for which
/// no active endpoint is left. So a cluster that comes back can be used at once.
///
/// Threads: `thread`, which must be the only one of the listener.
class Endpoints final : public net::RelayTargets, private net::Timer {
 public:
  Endpoints(net::IoThread& thread, const std::vector<net::ServiceRecord>& records, base::Duration retry_delay,
            std::uint64_t seed, base::Logger& logger);

  std::optional<std::string> choose(std::span<const std::string> failed) override;
  void on_connected(const std::string& address) override;
  void on_failed(const std::string& address, const std::string& why) override;

 private:
  struct Endpoint {
    net::ServiceRecord record;
    bool active = true;
    std::unique_ptr<net::Knock> knock{};
  };

  void on_timer() override;

  net::IoThread& thread_;
  const base::Duration retry_delay_;
  base::Logger& logger_;
  base::Random random_;
  std::vector<Endpoint> endpoints_;
  std::size_t turn_ = 0;
};

}  // namespace etcdpp::relay
