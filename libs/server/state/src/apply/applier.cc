#include <etcdpp/state/apply/applier.h>

#include <optional>
#include <utility>

#include <fmt/format.h>

#include <etcdpp/auth/changes.h>
#include <etcdpp/config/duration.h>
#include <etcdpp/query/read_allowance.h>
#include <etcdpp/state/errc.h>

#include "requests.h"

namespace etcdpp::server {

namespace {

using etcdserverpb::InternalRaftRequest;

/// If the database of some member is known to be wrong, no member accepts writes.
std::optional<base::Error> refused_as_corrupt(const ApplyState& state, const InternalRaftRequest& r) {
  if (!state.alarms.any(AlarmKind::kCorrupt)) return std::nullopt;
  if (r.has_put() || r.has_range() || r.has_delete_range() || r.has_txn() || r.has_compaction() || r.has_lease_grant() ||
      r.has_lease_revoke())
    return base::Error(Errc::kCorrupt);
  return std::nullopt;
}

/// The number of bytes by which a request may enlarge the database.
std::uint64_t cost(const InternalRaftRequest& r) {
  if (r.has_put()) return quota_cost(r.put());
  if (r.has_txn()) return quota_cost(r.txn());
  if (r.has_lease_grant()) return quota_cost(r.lease_grant());
  return 0;
}

/// While some member has no space left, requests that may enlarge the database are refused.
std::optional<base::Error> refused_as_capped(const ApplyState& state, const InternalRaftRequest& r) {
  if (!state.alarms.any(AlarmKind::kNoSpace) || cost(r) == 0) return std::nullopt;
  return base::Error(Errc::kNoSpace);
}

/// There is no revision left for a change.
std::optional<base::Error> refused_as_last(const ApplyState& state, const InternalRaftRequest& r) {
  if (state.store.revision() < mvcc::kLastRevision) return std::nullopt;
  if (r.has_put() || r.has_delete_range() || r.has_txn() || r.has_lease_revoke()) return base::Error(mvcc::Errc::kNoRevisionLeft);
  return std::nullopt;
}

/// Members of etcd send even their questions about users and roles through the log, and answer them themselves.
bool changes_nothing(const InternalRaftRequest& r) {
  return r.has_auth_status() || r.has_auth_user_get() || r.has_auth_user_list() || r.has_auth_role_get() || r.has_auth_role_list() ||
         r.has_downgrade_version_test();
}

}  // namespace

bool can_apply(const InternalRaftRequest& r) {
  return r.has_put() || r.has_txn() || r.has_delete_range() || r.has_range() || r.has_compaction() || r.has_lease_grant() || r.has_lease_revoke() ||
         r.has_lease_checkpoint() || r.has_alarm() || r.has_cluster_version_set() || r.has_cluster_member_attr_set() || r.has_downgrade_info_set() ||
         r.has_authenticate() || auth::is_change(r) || changes_nothing(r);
}

Applied Applier::apply(const InternalRaftRequest& request, std::uint64_t entry_index, bool answered) {
  const RequestKind kind = kind_of(request);
  const base::Instant begin = state_.clock.now();
  Applied applied = judge_and_apply(request, entry_index, answered);
  const base::Duration took = state_.clock.now() - begin;
  const bool success = applied.response || applied.response.error().code == mvcc::Errc::kCompacted;
  state_.metrics.applies.observe(kind, success, took);
  if (!success) state_.logger.warn("failed to apply request", {{"request", name_of(kind)}, {"error", applied.response.error().message()}, {"index", entry_index}});
  if (took > state_.warning_apply_duration) {
    state_.metrics.slow_applies.add();
    // There is no message if nobody waits for it here, or if a reader builds it later.
    std::string response = applied.response ? std::string() : applied.response.error().message();
    if (applied.response && *applied.response) response = fmt::format("size:{}", (*applied.response)->ByteSizeLong());
    state_.logger.warn("apply request took too long",
                       {{"took", config::go_duration(took)},
                        {"expected-duration", config::go_duration(state_.warning_apply_duration)},
                        {"prefix", ""},
                        {"request", fmt::format("{} size:{}", name_of(kind), request.ByteSizeLong())},
                        {"response", response},
                        {"index", entry_index}});
  }
  return applied;
}

Applied Applier::judge_and_apply(const InternalRaftRequest& request, std::uint64_t entry_index, bool answered) {
  if (auto refused = refused_as_corrupt(state_, request)) return {base::Result<ResponseMessage>(*std::move(refused)), false};
  if (auto refused = refused_as_capped(state_, request)) return {base::Result<ResponseMessage>(*std::move(refused)), false};
  if (auto allowed = check_sender(state_, request); !allowed) return {base::Result<ResponseMessage>(std::move(allowed.error())), false};
  if (auto refused = refused_as_last(state_, request)) return {base::Result<ResponseMessage>(*std::move(refused)), false};
  const bool space = state_.quota.available(state_.backend.sizes().quota, cost(request));
  Applied applied = dispatch(request, entry_index, answered);
  state_.metrics.count(std::exchange(state_.done, {}));
  if (!space && applied.response) applied.response = base::Error(Errc::kNoSpace);
  return applied;
}

Applied Applier::dispatch(const InternalRaftRequest& r, std::uint64_t entry_index, bool answered) {
  if (r.has_put()) return {apply_put(state_, r.put(), answered), false};
  if (r.has_txn()) return {apply_txn(state_, r.txn(), answered), false};
  if (r.has_delete_range()) return {apply_delete_range(state_, r.delete_range(), answered), false};
  if (r.has_range()) {
    if (!answered) return {};
    return {apply_range(state_, r.range()), false};
  }
  if (r.has_compaction())
    return {apply_compaction(state_, r.compaction(), entry_index), r.compaction().physical()};
  if (r.has_lease_grant()) return {apply_lease_grant(state_, r.lease_grant()), false};
  if (r.has_lease_revoke()) return {apply_lease_revoke(state_, r.lease_revoke()), false};
  if (r.has_lease_checkpoint()) return {apply_lease_checkpoint(state_, r.lease_checkpoint()), false};
  if (r.has_alarm()) return {apply_alarm(state_, r.alarm()), false};
  if (r.has_cluster_version_set()) {
    apply_cluster_version(state_, r.cluster_version_set());
    return {};
  }
  if (r.has_cluster_member_attr_set()) {
    apply_member_attributes(state_, r.cluster_member_attr_set());
    return {};
  }
  if (r.has_downgrade_info_set()) {
    apply_downgrade(state_, r.downgrade_info_set());
    return {};
  }
  if (r.has_authenticate()) return {apply_login(state_, r.authenticate(), entry_index), false};
  if (auth::is_change(r)) return {apply_user_change(state_, r, entry_index), false};
  return {};
}

bool Applier::is_long(const etcdserverpb::InternalRaftRequest& request) const {
  constexpr std::size_t kMostKeysOfLease = 1'000;
  if (request.has_lease_revoke()) return state_.lessor->count_keys(request.lease_revoke().id()) > kMostKeysOfLease;
  // A change may build the trees of many users, or hash a password.
  if (auth::is_change(request) || leased_keys_to_check(state_, request) > kMostKeysOfLease) return true;
  const mvcc::IndexRoot index = state_.store.applied_index();
  if (request.has_delete_range()) return !ReadAllowance::for_apply(index, state_.store.revision()).covers(request.delete_range());
  return request.has_txn() && !ReadAllowance::for_apply(index, state_.store.revision()).covers(request.txn());
}

}  // namespace etcdpp::server
