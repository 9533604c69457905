#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "upstream.h"

namespace etcdpp::proxy {

/// What a proxy says about itself below --resolver-prefix. The value of the key is the JSON of etcd's package
/// naming/endpoints, so proxies of etcd and etcdpp list each other.
struct ProxyRecord {
  std::string name;
  std::string url;

  std::string encode() const;
  static std::optional<ProxyRecord> decode(std::string_view value);
};

/// What the keys of all registered proxies begin with.
std::string records_prefix(const Upstream& upstream);

/// Keeps the record of this proxy in the cluster, attached to a lease. After any failure, it retries a second later.
class Registration final : private net::Timer, private net::GrpcClientHandler {
 public:
  explicit Registration(Upstream& upstream);
  /// Revokes the lease, and stops registering.
  void withdraw(std::move_only_function<void()> done);

 private:
  void on_timer() override;
  void grant();
  void put();
  void on_answer(std::string message) override;
  void on_end(const net::Status& status) override { fail(status); }
  void fail(const net::Status& status);
  void proceed_after(base::Duration pause);

  Upstream& upstream_;
  std::int64_t lease_ = 0;
  bool registered_ = false;  // with this lease
  bool withdrawn_ = false;
  std::string failure_;  // the last failure that was logged
  std::unique_ptr<net::GrpcClientCall> renewal_;
};

}  // namespace etcdpp::proxy
