#pragma once

#include <functional>
#include <string>

#include <etcdpp/api/call/service.h>
#include <etcdpp/member/ports/key_hasher.h>

namespace etcdpp::server {

class PeerNetwork;

/// etcdpp.Repair, which etcd does not have. Its method Refill is behind `etcdppctl member repair`: the member compares
/// its HashKV with those of the others, and has itself refilled only if a majority of the voters agrees against it.
/// Request and response are empty; the metadata `member-id` must name this member. A refusal is FAILED_PRECONDITION,
/// with the reason.
class RepairService : public Service {
 public:
  /// Begins the refill, with the evidence for the report. Threads: any.
  using Refill = std::function<base::Result<>(std::string evidence)>;

  RepairService(const Basics& basics, const Cluster& cluster, Gate& gate, const KeyHasher& hasher, PeerNetwork& network,
                Refill refill)
      : Service(basics, cluster, gate), hasher_(hasher), network_(network), refill_(std::move(refill)) {}
  void add_methods();

 private:
  void refill(net::CallRef call, const Caller& caller, std::string_view message);
  /// Others may lag or compact, so it asks again a few times while too few of them can be compared.
  void compare(net::CallRef call, const mvcc::KeyValueHash& own, int attempts);

  const KeyHasher& hasher_;
  PeerNetwork& network_;
  const Refill refill_;
};

}  // namespace etcdpp::server
