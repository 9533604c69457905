#pragma once

#include <etcdpp/api/call/service.h>
#include <etcdpp/peering/member_changes.h>

namespace etcdpp::server {

/// etcdserverpb.Cluster: lists the members, and changes who they are.
class ClusterService : public Service {
 public:
  ClusterService(const Basics& basics, const Cluster& cluster, Gate& gate, const MemberChanges& changes) : Service(basics, cluster, gate), changes_(changes) {}
  void add_methods();

 private:
  void member_add(net::CallRef call, const Caller& caller, std::string_view message);
  void member_remove(net::CallRef call, const Caller& caller, std::string_view message);
  void member_update(net::CallRef call, const Caller& caller, std::string_view message);
  void member_promote(net::CallRef call, const Caller& caller, std::string_view message);
  void member_list(net::CallRef call, const Caller& caller, std::string_view message);
  /// Answers with the members after a change, or with its error.
  template <typename Response>
  Done<void> answer_change(net::CallRef call);

  const MemberChanges& changes_;
};

}  // namespace etcdpp::server
