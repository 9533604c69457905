#include <etcdpp/auth/checks.h>

#include <vector>

#include <etcdpp/auth/changes.h>

namespace etcdpp::auth {

base::Result<> check_lease(const State& state, Identity who, std::int64_t lease, const AllKeysOfLease& leases) {
  if (lease == 0 || !leases || state.check_root(who.user)) return {};
  base::Result<> verdict;
  leases(lease, [&](base::BytesView key) {
    verdict = state.check(who, Access::kWrite, key);
    return verdict.has_value();
  });
  return verdict;
}

base::Result<> check(const State& state, Identity who, const etcdserverpb::RangeRequest& request) {
  return state.check(who, Access::kRead, request.key(), request.range_end());
}

base::Result<> check(const State& state, Identity who, const etcdserverpb::PutRequest& request,
                     const AllKeysOfLease& leases) {
  ETCDPP_TRY(state.check(who, Access::kWrite, request.key()));
  if (request.prev_kv()) ETCDPP_TRY(state.check(who, Access::kRead, request.key()));
  return check_lease(state, who, request.lease(), leases);
}

base::Result<> check(const State& state, Identity who, const etcdserverpb::DeleteRangeRequest& request) {
  ETCDPP_TRY(state.check(who, Access::kWrite, request.key(), request.range_end()));
  if (request.prev_kv()) return state.check(who, Access::kRead, request.key(), request.range_end());
  return {};
}

// The order of the checks does not matter, because all that fail for one sender have the same error.
base::Result<> check(const State& state, Identity who, const etcdserverpb::TxnRequest& request,
                     const AllKeysOfLease& leases) {
  if (!state.enabled()) return {};
  std::vector<const etcdserverpb::TxnRequest*> nested;
  for (const etcdserverpb::TxnRequest* txn = &request;; nested.pop_back()) {
    for (const etcdserverpb::Compare& compare : txn->compare())
      ETCDPP_TRY(state.check(who, Access::kRead, compare.key(), compare.range_end()));
    for (const auto* branch : {&txn->success(), &txn->failure()}) {
      for (const etcdserverpb::RequestOp& op : *branch) {
        if (op.has_request_range()) ETCDPP_TRY(check(state, who, op.request_range()));
        if (op.has_request_put()) ETCDPP_TRY(check(state, who, op.request_put(), leases));
        if (op.has_request_delete_range()) ETCDPP_TRY(check(state, who, op.request_delete_range()));
        if (op.has_request_txn()) nested.push_back(&op.request_txn());
      }
    }
    if (nested.empty()) return {};
    txn = nested.back();
  }
}

Identity sender_of(const etcdserverpb::InternalRaftRequest& request) {
  return {request.header().username(), request.header().auth_revision()};
}

base::Result<> check_entry(const State& state, const etcdserverpb::InternalRaftRequest& request,
                           const AllKeysOfLease& leases) {
  if (!state.enabled()) return {};
  const Identity who = sender_of(request);
  if (is_change(request) || request.has_auth_user_list() || request.has_auth_role_list())
    return state.check_root(who.user);
  if (request.has_put()) return check(state, who, request.put(), leases);
  if (request.has_txn()) return check(state, who, request.txn(), leases);
  if (request.has_delete_range()) return check(state, who, request.delete_range());
  if (request.has_range()) return check(state, who, request.range());
  if (request.has_lease_revoke()) return check_lease(state, who, request.lease_revoke().id(), leases);
  return {};
}

}  // namespace etcdpp::auth
