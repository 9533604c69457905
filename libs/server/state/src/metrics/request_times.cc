#include <etcdpp/state/metrics/request_times.h>

#include <algorithm>

#include <etcdpp/state/entry/request_codec.h>

namespace etcdpp::server {

std::string_view name_of(RequestKind kind) {
  switch (kind) {
    case RequestKind::kUnknown: break;
    case RequestKind::kRange: return "Range";
    case RequestKind::kReadonlyTxn: return "ReadonlyTxn";
    case RequestKind::kPut: return "Put";
    case RequestKind::kDeleteRange: return "DeleteRange";
    case RequestKind::kTxn: return "Txn";
    case RequestKind::kCompaction: return "Compaction";
    case RequestKind::kLeaseGrant: return "LeaseGrant";
    case RequestKind::kLeaseRevoke: return "LeaseRevoke";
    case RequestKind::kLeaseCheckpoint: return "LeaseCheckpoint";
    case RequestKind::kAlarm: return "Alarm";
    case RequestKind::kAuthEnable: return "AuthEnable";
    case RequestKind::kAuthDisable: return "AuthDisable";
    case RequestKind::kAuthenticate: return "Authenticate";
    case RequestKind::kAuthUserAdd: return "AuthUserAdd";
    case RequestKind::kAuthUserDelete: return "AuthUserDelete";
    case RequestKind::kAuthUserChangePassword: return "AuthUserChangePassword";
    case RequestKind::kAuthUserGrantRole: return "AuthUserGrantRole";
    case RequestKind::kAuthUserRevokeRole: return "AuthUserRevokeRole";
    case RequestKind::kAuthRoleAdd: return "AuthRoleAdd";
    case RequestKind::kAuthRoleDelete: return "AuthRoleDelete";
    case RequestKind::kAuthRoleGrantPermission: return "AuthRoleGrantPermission";
    case RequestKind::kAuthRoleRevokePermission: return "AuthRoleRevokePermission";
    case RequestKind::kClusterVersionSet: return "ClusterVersionSet";
    case RequestKind::kClusterMemberAttrSet: return "ClusterMemberAttrSet";
    case RequestKind::kDowngradeInfoSet: return "DowngradeInfoSet";
  }
  return "unknown";
}

RequestKind kind_of(const etcdserverpb::InternalRaftRequest& r) {
  if (r.has_put()) return RequestKind::kPut;
  if (r.has_txn()) return RequestKind::kTxn;
  if (r.has_delete_range()) return RequestKind::kDeleteRange;
  if (r.has_lease_grant()) return RequestKind::kLeaseGrant;
  if (r.has_lease_revoke()) return RequestKind::kLeaseRevoke;
  if (r.has_lease_checkpoint()) return RequestKind::kLeaseCheckpoint;
  if (r.has_compaction()) return RequestKind::kCompaction;
  if (r.has_range()) return RequestKind::kRange;
  if (r.has_alarm()) return RequestKind::kAlarm;
  if (r.has_auth_enable()) return RequestKind::kAuthEnable;
  if (r.has_auth_disable()) return RequestKind::kAuthDisable;
  if (r.has_authenticate()) return RequestKind::kAuthenticate;
  if (r.has_auth_user_add()) return RequestKind::kAuthUserAdd;
  if (r.has_auth_user_delete()) return RequestKind::kAuthUserDelete;
  if (r.has_auth_user_change_password()) return RequestKind::kAuthUserChangePassword;
  if (r.has_auth_user_grant_role()) return RequestKind::kAuthUserGrantRole;
  if (r.has_auth_user_revoke_role()) return RequestKind::kAuthUserRevokeRole;
  if (r.has_auth_role_add()) return RequestKind::kAuthRoleAdd;
  if (r.has_auth_role_delete()) return RequestKind::kAuthRoleDelete;
  if (r.has_auth_role_grant_permission()) return RequestKind::kAuthRoleGrantPermission;
  if (r.has_auth_role_revoke_permission()) return RequestKind::kAuthRoleRevokePermission;
  if (r.has_cluster_version_set()) return RequestKind::kClusterVersionSet;
  if (r.has_cluster_member_attr_set()) return RequestKind::kClusterMemberAttrSet;
  if (r.has_downgrade_info_set()) return RequestKind::kDowngradeInfoSet;
  return RequestKind::kUnknown;
}

RequestKind kind_of(RequestField field) {
  switch (field) {
    case RequestField::kPut: return RequestKind::kPut;
    case RequestField::kTxn: return RequestKind::kTxn;
    case RequestField::kDeleteRange: return RequestKind::kDeleteRange;
    case RequestField::kLeaseGrant: return RequestKind::kLeaseGrant;
    case RequestField::kLeaseRevoke: return RequestKind::kLeaseRevoke;
    case RequestField::kLeaseCheckpoint: return RequestKind::kLeaseCheckpoint;
    case RequestField::kCompaction: return RequestKind::kCompaction;
    case RequestField::kRange: return RequestKind::kRange;
    case RequestField::kAlarm: return RequestKind::kAlarm;
    case RequestField::kAuthEnable: return RequestKind::kAuthEnable;
    case RequestField::kAuthDisable: return RequestKind::kAuthDisable;
    case RequestField::kAuthenticate: return RequestKind::kAuthenticate;
    case RequestField::kAuthUserAdd: return RequestKind::kAuthUserAdd;
    case RequestField::kAuthUserDelete: return RequestKind::kAuthUserDelete;
    case RequestField::kAuthUserChangePassword: return RequestKind::kAuthUserChangePassword;
    case RequestField::kAuthUserGrantRole: return RequestKind::kAuthUserGrantRole;
    case RequestField::kAuthUserRevokeRole: return RequestKind::kAuthUserRevokeRole;
    case RequestField::kAuthRoleAdd: return RequestKind::kAuthRoleAdd;
    case RequestField::kAuthRoleDelete: return RequestKind::kAuthRoleDelete;
    case RequestField::kAuthRoleGrantPermission: return RequestKind::kAuthRoleGrantPermission;
    case RequestField::kAuthRoleRevokePermission: return RequestKind::kAuthRoleRevokePermission;
    case RequestField::kClusterVersionSet: return RequestKind::kClusterVersionSet;
    case RequestField::kClusterMemberAttrSet: return RequestKind::kClusterMemberAttrSet;
    case RequestField::kDowngradeInfoSet: return RequestKind::kDowngradeInfoSet;
    default: return RequestKind::kUnknown;
  }
}

RequestTimes::RequestTimes(const std::vector<double>& bounds) {
  histograms_.reserve(kRequestKinds * 2);
  for (std::size_t i = 0; i < kRequestKinds * 2; ++i) histograms_.emplace_back(bounds);
}

void RequestTimes::collect(Families& families, std::string_view name, std::string_view help, std::string_view label,
                           const Labels& labels) const {
  for (std::size_t i = 0; i < histograms_.size(); ++i) {
    if (histograms_[i].empty()) continue;
    Labels all = labels;
    if (!label.empty()) all.emplace_back(label, std::string(name_of(static_cast<RequestKind>(i / 2))));
    all.emplace_back("success", i % 2 == 0 ? "false" : "true");
    std::ranges::sort(all, {}, &Labels::value_type::first);
    families.histogram(name, help, histograms_[i], all);
  }
}

}  // namespace etcdpp::server
