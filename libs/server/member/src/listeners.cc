// What a member does when its raft loop or its apply loop reports something.

#include <etcdpp/member/member.h>

#include <etcdpp/base/bytes.h>

#include "snapshot/snapshotter.h"
#include "tasks/promise_keeper.h"
#include "tasks/publisher.h"
#include "tasks/version_monitor.h"

namespace etcdpp::server {

void Member::on_following() {
  tasks_.post([this] { publisher_->publish_attributes(); });
}

void Member::on_not_leading() {
  tasks_.post([this] { primary_lessor_->demote(); });
}

void Member::on_floor_dropped() {
  tasks_.post([this] { promise_keeper_->floor_dropped(); });
}

std::shared_ptr<AppliedState> Member::replace_state(std::shared_ptr<AppliedState> next) {
  snapshotter_->installed(next->opened_index());
  return use(std::move(next));
}

void Member::on_replaced(std::int64_t revision, std::shared_ptr<AppliedState> old) {
  event_log_->reset(revision);
  dispose(std::move(old));
}

void Member::on_leader_entry(std::uint64_t term) {
  tasks_.post([this, term] {
    primary_lessor_->promote(term);
    publisher_->publish_attributes();
    version_monitor_->look_at_versions();
  });
}

void Member::on_lease_revoked(lease::LeaseId id) {
  tasks_.post([this, id] { primary_lessor_->revoked(id); });
}

void Member::on_membership(const Membership& membership) {
  peers().membership_changed(membership);
  const MemberRecord* const own = membership.find(state_.member_id);
  if (options_.config.shadow && own != nullptr && !own->is_learner && own->client_urls.empty())
    tasks_.post([this] { publisher_->publish_after_promotion(); });
}

void Member::on_removed() {
  options_.logger.warn("this member has been removed from the cluster; it stops",
                       {{"local-member-id", base::hex(state_.member_id)}});
  // As in etcd, the member goes on for a second, so that the others learn that the removal is committed. A leader has
  // stepped down with its removal. If the message that commits the removal was lost, another member needs its vote.
  base::Duration pause = std::chrono::seconds(1);
  if (state_.is_leader() || !state_.has_leader()) pause += 2 * options_.config.election_timeout;
  if (options_.on_removed) tasks_.post([this, pause] { tasks_.run_later(pause, options_.on_removed); });
}

void Member::raise_no_space(std::move_only_function<void()> then) {
  cluster().raise_no_space(tasks_, std::move(then));
}

}  // namespace etcdpp::server
