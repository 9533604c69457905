#pragma once

#include <etcdpp/net/grpc_call.h>

#include "upstream.h"

namespace etcdpp::proxy {

/// Answers MemberList with the registered proxies. If there are none, or the caller may not read their keys, the answer
/// is this proxy alone.
void list_proxies(net::CallRef call, Upstream& upstream);

/// Replaces the endpoints by the client URLs of the cluster's voting members, at each Options::auto_sync_interval.
class EndpointSync final : private net::Timer {
 public:
  explicit EndpointSync(Upstream& upstream) : upstream_(upstream) { wait(); }

 private:
  void wait() { upstream_.thread.arm(*this, upstream_.thread.now() + upstream_.options.auto_sync_interval); }
  void on_timer() override;

  Upstream& upstream_;
};

}  // namespace etcdpp::proxy
