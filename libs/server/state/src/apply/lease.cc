#include <algorithm>

#include <etcdpp/state/cluster_version.h>

#include "requests.h"

namespace etcdpp::server {

base::Result<ResponseMessage> apply_lease_grant(ApplyState& state, const etcdserverpb::LeaseGrantRequest& request) {
  ETCDPP_ASSIGN(const std::int64_t ttl, state.lessor->grant(request.id(), request.ttl(), state.clock.now()));
  // The granted time must stay out of the sum, because its minimum follows this member's --election-timeout.
  state.backend.buffer().add_to_sum(static_cast<std::uint64_t>(request.id()) ^ static_cast<std::uint64_t>(request.ttl()) << 32);
  state.metrics.leases_granted.add(1);
  state.metrics.lease_ttl.observe(static_cast<double>(ttl));
  auto response = std::make_unique<etcdserverpb::LeaseGrantResponse>();
  response->set_id(request.id());
  response->set_ttl(ttl);
  response->mutable_header()->set_revision(state.store.revision());
  return ResponseMessage(std::move(response));
}

base::Result<ResponseMessage> apply_lease_revoke(ApplyState& state, const etcdserverpb::LeaseRevokeRequest& request) {
  constexpr std::size_t kKeysAtOnce = 1'000;
  std::vector<base::Bytes> keys;
  // Renewals of other leases go on between the slices.
  while (state.lessor->take_keys(request.id(), kKeysAtOnce, keys)) {}
  ETCDPP_TRY(state.lessor->revoke(request.id()));
  std::ranges::sort(keys);
  if (!keys.empty()) {
    mvcc::WriteTxn txn(state.store);
    for (const base::Bytes& key : keys) txn.delete_range(mvcc::KeyRange::single(key));
    txn.end();
    state.done.deletes += keys.size();
  }
  state.backend.buffer().add_to_sum(~static_cast<std::uint64_t>(request.id()));
  state.metrics.leases_revoked.add(1);
  auto response = std::make_unique<etcdserverpb::LeaseRevokeResponse>();
  response->mutable_header()->set_revision(state.store.revision());
  return ResponseMessage(std::move(response));
}

base::Result<ResponseMessage> apply_lease_checkpoint(ApplyState& state, const etcdserverpb::LeaseCheckpointRequest& request) {
  // The time is stored if the whole cluster knows the field. Unknown leases are skipped.
  const std::optional<Version> cluster = Version::parse(state.membership.cluster_version());
  const bool persist = state.persist_checkpoints || (cluster && *cluster >= kCheckpointsPersist);
  for (const auto& checkpoint : request.checkpoints())
    static_cast<void>(state.lessor->checkpoint(checkpoint.id(), checkpoint.remaining_ttl(), persist, state.clock.now()));
  auto response = std::make_unique<etcdserverpb::LeaseCheckpointResponse>();
  response->mutable_header()->set_revision(state.store.revision());
  return ResponseMessage(std::move(response));
}

}  // namespace etcdpp::server
