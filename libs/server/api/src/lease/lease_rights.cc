#include <etcdpp/api/lease/lease_rights.h>

#include <algorithm>
#include <vector>

namespace etcdpp::server {

base::Result<LeaseRights> LeaseRights::of(const Gate& gate, const Storage& storage, const net::GrpcCall& call,
                                          const Caller& caller, auth::Access access) {
  LeaseRights rights;
  if (!gate.enforced()) return rights;
  const mvcc::ViewRef view = storage.views().current();
  const auth::State& state = auth_of(*view);
  const auto note = [&](auth::Identity who) -> base::Result<> {
    if (who.user.empty() && who.revision == 0) return base::Error(auth::Errc::kUserEmpty);
    rights.state_revision_ = state.revision();
    if (state.check_root(who.user)) return {};
    rights.state_ = shared_auth_of(*view);
    rights.user_ = who.user;
    rights.user_revision_ = who.revision;
    rights.access_ = access;
    return {};
  };
  ETCDPP_TRY(gate.judge(call, caller, state, note));
  return rights;
}

base::Result<> LeaseRights::check(base::BytesView key) const {
  return limited() ? state_->check({user_, user_revision_}, access_, key) : base::Result<>();
}

base::Result<bool> LeaseRights::check_slice(SharedLessor& lessor, lease::LeaseId id, std::optional<std::size_t>& left,
                                            std::size_t& budget) const {
  if (!left) left = lessor->count_keys(id);
  std::vector<base::Bytes> keys;
  while (budget > 0 && *left > 0) {
    keys.clear();
    lessor->next_keys(id, *left, 1, keys);
    if (keys.empty()) break;
    ETCDPP_TRY(check(keys.front()));
    // A long key counts as several.
    constexpr std::size_t kBytesOfKey = 128;
    budget -= std::min(budget, 1 + keys.front().size() / kBytesOfKey);
  }
  return *left > 0;
}

base::Result<> LeaseRights::check_unchanged(const MemberState& member) const {
  if (state_revision_ == 0 || !member.auth_enabled || member.auth_revision <= state_revision_) return {};
  return base::Error(auth::Errc::kOldRevision);
}

}  // namespace etcdpp::server
