#pragma once

#include <memory>
#include <optional>

#include <etcdpp/api/call/service.h>
#include <etcdpp/api/lease/lease_lists.h>
#include <etcdpp/member/ports/memory_budget.h>

namespace etcdpp::server {

/// etcdserverpb.Lease. Grants and revocations go through the log. Renewals and queries are tasks of the member, which wait
/// neither for the log nor for apply. If another member leads, it answers them.
class LeaseService : public Service {
 public:
  LeaseService(const Basics& basics, const Cluster& cluster, Gate& gate, const Storage& storage, const Lessors& lessors, ReaderPool& readers)
      : Service(basics, cluster, gate), storage_(storage), lessors_(lessors), lists_(lessors, readers, cluster.state()) {}
  void add_thread(net::IoThread& thread) { lists_.add_thread(thread); }
  void add_methods();

 private:
  friend class KeepAliveStream;
  /// A call of LeaseTimeToLive. It is tried with one leader after the other until its deadline.
  struct TimeToLive {
    net::CallRef call;
    etcdserverpb::LeaseTimeToLiveRequest request;
    base::Instant deadline;
    LeaseRights rights;
  };

  void grant(net::CallRef call, const Caller& caller, std::string_view message);
  void revoke(net::CallRef call, const Caller& caller, std::string_view message);
  void time_to_live(net::CallRef call, const Caller& caller, std::string_view message);
  /// Judges the keys of the lease in slices, and then renews it. For tasks of the task loop, in which `done` runs too.
  void renew_if_allowed(lease::LeaseId id, base::Instant arrived, LeaseRights rights, std::optional<std::size_t> left, Done<std::int64_t> done);
  void find_leader(TimeToLive asked);
  void ask_leader(TimeToLive asked);
  void answer_time_to_live(TimeToLive asked, const base::Result<>& primary);
  void answer_for_leader(TimeToLive asked, base::Result<etcdserverpb::LeaseTimeToLiveResponse> response);
  void leases(net::CallRef call, const Caller& caller, std::string_view message);

  const Storage storage_;
  const Lessors lessors_;
  LeaseLists lists_;
  /// For the renewals that streams begin while their first one is not answered yet.
  const std::shared_ptr<MemoryBudget> further_renewals_ = std::make_shared<MemoryBudget>(16u << 20);
};

}  // namespace etcdpp::server
