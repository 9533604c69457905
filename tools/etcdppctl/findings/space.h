#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "reports/cluster_report.h"

/// Determines what uses the database space, and the least destructive way to free enough of it. `status` and
/// `make-room` share this. The functions do no I/O, and each MemberAnswer must have a status.
namespace etcdpp::ctl {

/// Ordered from the least to the most destructive.
enum class Remedy {
  kNone,        ///< all members have enough space, so an alarm only needs to be cleared
  kDefragment,  ///< free pages fill the files, which counts only in etcd
  kCompact,     ///< old revisions must be compacted
  kFewerKeys,   ///< current keys, leases or users need the space, so only deletions or a larger quota help
  kUnknown,     ///< the keys or the quota are not known
};

struct SpaceVerdict {
  Remedy remedy = Remedy::kNone;
  /// The members that are near their quotas. The one that needs the most destructive remedy comes first.
  std::vector<const MemberAnswer*> short_of_space{};
};

/// A member is short of space if less than a fifth of its quota is free, or too little for the largest key. If no
/// remedy frees that much during a NOSPACE alarm, the first one that satisfies takes_writes() is chosen.
SpaceVerdict judge_space(const ClusterReport& report);

/// The member that expects to reach its quota first, or null.
const MemberAnswer* first_to_fill(const ClusterReport& report);

/// The kinds of data that a compaction does not remove.
enum class Content { kKeys, kLeases, kUsers };
/// The kind that takes the most space, as far as that was measured.
Content largest_content(const ClusterReport& report);

/// Whether the keys should be measured: a quota is near or will be reached soon, or the cluster refuses puts.
bool is_short_of_space(const ClusterReport& report);
/// Whether the cluster refuses puts because no quorum has disk space.
bool disks_refuse_puts(const ClusterReport& report);

/// 0 if it is not known, and negative if there is none.
std::int64_t quota_of(const MemberAnswer& answer);
/// What counts against the quota: in etcdpp the part that is in use, and in etcd the whole file.
std::int64_t counted_bytes(const MemberAnswer& answer);
/// What a compaction would free, at most.
std::int64_t history_bytes(const ClusterReport& report, const MemberAnswer& answer);
/// Whether a database of this size has space for a large write.
bool takes_writes(const ClusterReport& report, std::int64_t bytes, std::int64_t quota);

/// Whole sentences about what is in the member's database, with the largest prefixes.
std::string space_text(const ClusterReport& report, const MemberAnswer& answer);

}  // namespace etcdpp::ctl
