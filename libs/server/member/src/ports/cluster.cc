#include <etcdpp/member/ports/cluster.h>

#include <utility>

#include <etcdpp/member/loops/peers.h>
#include <etcdpp/member/loops/raft_loop.h>
#include <etcdpp/member/loops/task_loop.h>
#include <etcdpp/member/disk/disk_monitor.h>
#include <etcdpp/state/apply/apply_loop.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

std::shared_ptr<const ClusterFacts> Cluster::facts() const { return parts_.apply.facts(); }

bool Cluster::is_only_voter() const { return facts()->membership.is_last_voter(state().member_id); }

std::optional<std::uint64_t> Cluster::peer_without_users() const {
  const auto known = facts();
  for (const auto& [id, member] : known->membership.members())
    if (parts_.peers.lacks_users(id)) return id;
  return std::nullopt;
}

std::string Cluster::disk_problem() const { return parts_.disk_monitor.explanation(); }

std::uint64_t Cluster::coming_bytes() const { return parts_.proposer.pending_bytes() * facts()->membership.members().size(); }

void Cluster::raft_status(std::function<void(raft::Status)> reply) const {
  parts_.raft.status(std::move(reply));
}

void Cluster::move_leader(raft::NodeId to, base::Instant deadline, Done<void> done) const {
  const auto disk_space_of = [&monitor = parts_.disk_monitor](raft::NodeId id) { return monitor.disk_space_of(id); };
  parts_.raft.transfer_leadership({to, deadline, disk_space_of, std::move(done)});
}

void Cluster::retry_later(base::Executor& home, base::Task task) const {
  static constexpr base::Duration kPause = std::chrono::milliseconds(20);
  parts_.tasks.post([&tasks = parts_.tasks, &home, task = std::move(task)]() mutable {
    tasks.run_later(kPause, [&home, task = std::move(task)]() mutable { home.post(std::move(task)); });
  });
}

void Cluster::raise_no_space(base::Executor& home, std::move_only_function<void()> then) const {
  etcdserverpb::AlarmRequest request;
  request.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
  request.set_alarm(etcdserverpb::NOSPACE);
  request.set_memberid(parts_.state.member_id);
  parts_.proposer.propose_own(
      0, RequestField::kAlarm, request.SerializeAsString(),
      [then = std::move(then)](base::Result<ResponseMessage>) mutable { then(); }, home);
}

}  // namespace etcdpp::server
