#include "conf_change.h"

#include <etcdpp/raft/conf_change_codec.h>
#include <etcdpp/raft/errc.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/membership_rules.h>

namespace etcdpp::server {

base::Result<> change_membership(ApplyState& state, const raft::Entry& entry, raft::ConfChange& change) {
  if (entry.type == raft::EntryType::kConfChangeV2)
    return base::Error(Errc::kMalformedEntry, "the entry is a ConfChangeV2, which etcd 3.7 does not apply either");
  auto decoded = raft::decode_conf_change(entry.data.view());
  if (!decoded) return base::Error(Errc::kMalformedEntry, decoded.error().message());
  change = *std::move(decoded);
  Membership& membership = state.membership;
  switch (change.type) {
    case raft::ConfChangeType::kAddNode:
    case raft::ConfChangeType::kAddLearnerNode: {
      ETCDPP_ASSIGN(ConfChangeContext context, parse_member_json(change.context));
      if (context.member.id != change.node_id)
        return base::Error(Errc::kMalformedEntry, "the conf change has two different ids");
      if (context.is_promote) {
        ETCDPP_TRY(membership.validate_promote(change.node_id));
        membership.promote(change.node_id, state.membership_rows);
        state.logger.info("promote member", {{"local-member-id", base::hex(state.local_member_id)},
                                             {"promoted-member-id", base::hex(change.node_id)}});
        return {};
      }
      context.member.is_learner = change.type == raft::ConfChangeType::kAddLearnerNode;
      ETCDPP_TRY(
          membership.validate_add(context.member, learner_limit_in(change.context).value_or(state.max_learners)));
      state.logger.info("added member", {{"local-member-id", base::hex(state.local_member_id)},
                                         {"added-peer-id", base::hex(change.node_id)},
                                         {"added-peer-peer-urls", context.member.peer_urls},
                                         {"added-peer-is-learner", context.member.is_learner}});
      membership.add(std::move(context.member), state.membership_rows);
      return {};
    }
    case raft::ConfChangeType::kRemoveNode:
      ETCDPP_TRY(membership.validate_remove(change.node_id));
      // Two removals at a time may come to this, although each was checked before. The last voter stays.
      if (membership.is_last_voter(change.node_id))
        return base::Error(raft::Errc::kBadConfChange, "it removes the last member that can vote");
      membership.remove(change.node_id, state.membership_rows);
      state.logger.info("removed member", {{"removed-remote-peer-id", base::hex(change.node_id)}});
      return {};
    case raft::ConfChangeType::kUpdateNode: {
      ETCDPP_ASSIGN(ConfChangeContext context, parse_member_json(change.context));
      if (context.member.id != change.node_id)
        return base::Error(Errc::kMalformedEntry, "the conf change has two different ids");
      ETCDPP_TRY(membership.validate_update(context.member));
      state.logger.info("updated member", {{"updated-remote-peer-id", base::hex(change.node_id)},
                                           {"updated-remote-peer-urls", context.member.peer_urls}});
      membership.update_peer_urls(change.node_id, std::move(context.member.peer_urls), state.membership_rows);
      return {};
    }
  }
  return base::Error(Errc::kMalformedEntry, "the conf change has an unknown type");
}

}  // namespace etcdpp::server
