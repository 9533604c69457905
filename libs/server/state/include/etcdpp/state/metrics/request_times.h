#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include <etcdpp/metrics/families.h>
#include <etcdpp/metrics/histogram.h>

namespace etcdserverpb {
class InternalRaftRequest;
}

namespace etcdpp::server {

enum class RequestField : std::uint32_t;

/// The kind of a request, with etcd's name for logs and metrics.
enum class RequestKind : std::uint8_t {
  kUnknown,
  kRange,
  kReadonlyTxn,  ///< this is never an entry of the log
  kPut,
  kDeleteRange,
  kTxn,
  kCompaction,
  kLeaseGrant,
  kLeaseRevoke,
  kLeaseCheckpoint,
  kAlarm,
  kAuthEnable,
  kAuthDisable,
  kAuthenticate,
  kAuthUserAdd,
  kAuthUserDelete,
  kAuthUserChangePassword,
  kAuthUserGrantRole,
  kAuthUserRevokeRole,
  kAuthRoleAdd,
  kAuthRoleDelete,
  kAuthRoleGrantPermission,
  kAuthRoleRevokePermission,
  kClusterVersionSet,
  kClusterMemberAttrSet,
  kDowngradeInfoSet,
};
inline constexpr std::size_t kRequestKinds = static_cast<std::size_t>(RequestKind::kDowngradeInfoSet) + 1;
std::string_view name_of(RequestKind kind);
RequestKind kind_of(const etcdserverpb::InternalRaftRequest& request);
RequestKind kind_of(RequestField field);

/// The duration of requests by kind, separately for success and failure. Threads: any.
class RequestTimes {
 public:
  explicit RequestTimes(const std::vector<double>& bounds);

  void observe(RequestKind kind, bool success, base::Duration took) { at(kind, success).observe(took); }
  /// Adds a family. As in etcd, kinds that have not occurred yet are left out. Each sample gets `labels`, and the kind
  /// as the value of `label`.
  void collect(Families& families, std::string_view name, std::string_view help, std::string_view label, const Labels& labels = {}) const;

 private:
  Histogram& at(RequestKind kind, bool success) { return histograms_[static_cast<std::size_t>(kind) * 2 + success]; }
  std::vector<Histogram> histograms_;
};

}  // namespace etcdpp::server
