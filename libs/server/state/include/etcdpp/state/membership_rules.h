#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/result.h>
#include <etcdpp/state/membership.h>

namespace etcdpp::server {

/// Whom the member that is asked for a change can reach.
struct Connections {
  raft::NodeId self = raft::kNone;
  base::Instant now{};
  /// Since when messages pass between it and another member; empty while they do not.
  std::function<std::optional<base::Instant>(raft::NodeId id)> active_since;
};

/// etcd's rules for changes of the membership (--strict-reconfig-check). They keep an operator from changes after which the cluster
/// would have no majority. They are judged before the proposal, by the member that is asked; what every member judges when it
/// applies the change is in Membership. The errors are kNotEnoughStarted and kUnhealthyCluster. These functions are pure.
base::Result<> may_add(const Membership& membership, bool learner, const Connections& connections);
base::Result<> may_promote(const Membership& membership);
base::Result<> may_remove(const Membership& membership, raft::NodeId id, const Connections& connections);

/// The context of the conf change that adds `member`. For a learner, it has the --max-learners of the member that proposes it, so that
/// all members apply the same limit, whatever their own flag says. etcd ignores that field.
std::string addition_json(const MemberRecord& member, std::size_t max_learners);
/// The limit in such a context. Those of etcd and of the first release have none; apply then takes this member's flag, as they do.
std::optional<std::size_t> learner_limit_in(std::string_view context);

/// A member with a lower limit than the others would get another membership from entries that do not name their limit.
base::Result<> may_start(std::int64_t learners, std::int64_t max_learners);

}  // namespace etcdpp::server
