#include <etcdpp/state/small_buckets.h>

#include <etcdpp/base/bytes.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/wal/snapshot_file.h>

namespace etcdpp::server {

namespace {

base::Result<std::uint64_t> parse_hex_id(base::BytesView text) {
  std::uint64_t id = 0;
  if (text.empty() || text.size() > 16) return base::Error(Errc::kBadDataDirectory, "the key of a member's row is not a hexadecimal id");
  for (char c : text) {
    const int digit = c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
    if (digit < 0) return base::Error(Errc::kBadDataDirectory, "the key of a member's row is not a hexadecimal id");
    id = id << 4 | static_cast<std::uint64_t>(digit);
  }
  return id;
}

using backend::Bucket;

}  // namespace

void BackendMembershipRows::put_member(const MemberRecord& member) {
  backend_.buffer().put(Bucket::kMembers, base::hex(member.id), member_json(member));
}

void BackendMembershipRows::remove_member(std::uint64_t id) {
  const std::string key = base::hex(id);
  backend_.buffer().erase(Bucket::kMembers, key);
  backend_.buffer().put(Bucket::kMembersRemoved, key, "removed");
}

void BackendMembershipRows::put_cluster_version(std::string_view version) {
  backend_.buffer().put(Bucket::kCluster, kClusterVersionKey, version);
}

void BackendMembershipRows::put_downgrade(const Downgrade& downgrade) {
  backend_.buffer().put(Bucket::kCluster, kDowngradeKey, downgrade_json(downgrade));
}

base::Result<Membership> load_membership(const exchange::BucketScan& scan) {
  Membership membership;
  ETCDPP_TRY(scan(Bucket::kMembers, [&](base::BytesView, base::BytesView value) -> base::Result<> {
    ETCDPP_ASSIGN(ConfChangeContext context, parse_member_json(value));
    membership.load_member(std::move(context.member));
    return {};
  }));
  ETCDPP_TRY(scan(Bucket::kMembersRemoved, [&](base::BytesView key, base::BytesView) -> base::Result<> {
    ETCDPP_ASSIGN(const std::uint64_t id, parse_hex_id(key));
    membership.load_removed(id);
    return {};
  }));
  ETCDPP_TRY(scan(Bucket::kCluster, [&](base::BytesView key, base::BytesView value) -> base::Result<> {
    if (key == kClusterVersionKey) membership.load_cluster_version(std::string(value));
    if (key != kDowngradeKey) return {};
    ETCDPP_ASSIGN(Downgrade downgrade, parse_downgrade_json(value));
    membership.load_downgrade(std::move(downgrade));
    return {};
  }));
  return membership;
}

base::SharedBytes store_document(const Membership& membership) {
  std::vector<MemberRecord> members;
  for (const auto& [id, member] : membership.members()) members.push_back(member);
  const std::vector<std::uint64_t> removed(membership.removed_ids().begin(), membership.removed_ids().end());
  return base::SharedBytes(wal::encode_store_document(members, removed, membership.cluster_version()));
}

}  // namespace etcdpp::server
