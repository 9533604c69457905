#pragma once

#include <etcdpp/backend/backend.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/exchange/export.h>
#include <etcdpp/lease/lessor.h>
#include <etcdpp/mvcc/lease_attach.h>
#include <etcdpp/state/membership.h>
#include <etcdpp/state/shared_lessor.h>

namespace etcdpp::server {

/// The keys of rows that are written and read by name.
inline constexpr base::BytesView kClusterVersionKey = "clusterVersion";  // in bucket `cluster`
inline constexpr base::BytesView kDowngradeKey = "downgrade";            // in bucket `cluster`

/// These functions write the rows of the server's small buckets into the write buffer of the entry that is being
/// applied (docs/formats/buckets.md). Threads: the apply loop.

class BackendMembershipRows final : public MembershipRows {
 public:
  explicit BackendMembershipRows(backend::Backend& backend) : backend_(backend) {}
  void put_member(const MemberRecord& member) override;
  void remove_member(std::uint64_t id) override;
  void put_cluster_version(std::string_view version) override;
  void put_downgrade(const Downgrade& downgrade) override;

 private:
  backend::Backend& backend_;
};

class BackendLeaseRows final : public lease::LeaseRows {
 public:
  explicit BackendLeaseRows(backend::Backend& backend) : backend_(backend) {}
  void put(base::BytesView key, base::BytesView value) override { backend_.buffer().put(backend::Bucket::kLease, key, value); }
  void erase(base::BytesView key) override { backend_.buffer().erase(backend::Bucket::kLease, key); }

 private:
  backend::Backend& backend_;
};

/// Attaches the keys of a store to the leases of its lessor.
class LessorAttach final : public mvcc::LeaseAttach {
 public:
  LessorAttach(SharedLessor& shared, lease::Lessor& lessor) : shared_(shared), lessor_(&lessor) {}
  bool attach(std::int64_t lease, base::BytesView key) override { return shared_.lock(lessor_)->attach(lease, key).has_value(); }
  void detach(base::BytesView key) override { shared_.lock(lessor_)->detach(key); }

 private:
  SharedLessor& shared_;
  lease::Lessor* const lessor_;
};

/// Reads the members, the removed ids and the version of the cluster from a database.
base::Result<Membership> load_membership(const exchange::BucketScan& scan);
/// The membership as etcd 3.6 and older read it from .snap files and from snapshots of other members.
base::SharedBytes store_document(const Membership& membership);

}  // namespace etcdpp::server
