#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <etcdpp/api/call/caller.h>
#include <etcdpp/api/call/gate.h>
#include <etcdpp/auth/state.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/lease/lessor.h>
#include <etcdpp/state/member_state.h>
#include <etcdpp/state/shared_lessor.h>

namespace etcdpp::server {

/// The rights of one caller to the keys of leases. To renew a lease, it must be allowed to write all of its keys. To
/// see them, or to list the lease, it must be allowed to read them. These requests do not go through the log, so the
/// member that the client has asked judges them; the leader does not learn the user.
///
/// Threads: of() in the call's thread, the others in any.
class LeaseRights {
 public:
  /// Errors: kInvalidToken and kUserEmpty, because even a lease without keys needs a user.
  static base::Result<LeaseRights> of(const Gate& gate, const Storage& storage, const net::GrpcCall& call,
                                      const Caller& caller, auth::Access access);

  /// Whether keys have to be judged at all. That is not so for root, or while authentication is off.
  bool limited() const { return state_ != nullptr; }
  base::Result<> check(base::BytesView key) const;
  /// Judges the next keys of a lease, at most `budget`, from which they are taken off. Returns true if there are more.
  /// `left` must be empty at first.
  base::Result<bool> check_slice(SharedLessor& lessor, lease::LeaseId id, std::optional<std::size_t>& left,
                                 std::size_t& budget) const;
  /// Call this after the keys were gathered. As in etcd, the error is kOldRevision if rights have changed meanwhile.
  base::Result<> check_unchanged(const MemberState& member) const;

 private:
  LeaseRights() = default;

  std::shared_ptr<const auth::State> state_;
  std::string user_;
  std::uint64_t user_revision_ = 0;
  std::uint64_t state_revision_ = 0;  // 0 while authentication is off
  auth::Access access_ = auth::Access::kRead;
};

}  // namespace etcdpp::server
