#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "reports/cluster_report.h"

/// What takes the space of a cluster, and the mildest step that frees enough of it. `status` and `make-room` share
/// this. All functions are pure, and a MemberAnswer must have a status.
namespace etcdpp::ctl {

/// From the mildest to the hardest.
enum class Remedy {
  kNone,        ///< all members have room, so an alarm only needs to be cleared
  kDefragment,  ///< free pages fill the files, which counts only in etcd
  kCompact,     ///< the history must go
  kFewerKeys,   ///< the present keys need the space, so only deletions or a larger quota help
  kUnknown,     ///< the keys or the quota are not known
};

struct SpaceVerdict {
  Remedy remedy = Remedy::kNone;
  /// The members that lack room under their quotas. The one that needs the hardest step comes first.
  std::vector<const MemberAnswer*> short_of_space{};
};

/// A member lacks room if less than a fifth of its quota is free, or too little for the largest key. If no step frees
/// so much while there is an alarm, the verdict is the mildest one after which takes_writes().
SpaceVerdict judge_space(const ClusterReport& report);

/// Whether the keys should be measured: a quota is near, or the cluster refuses puts.
bool is_short_of_space(const ClusterReport& report);
/// Whether no majority has room on its disks.
bool disks_refuse_puts(const ClusterReport& report);

/// 0 if it is not known, and negative if there is none.
std::int64_t quota_of(const MemberAnswer& answer);
/// What counts against the quota: in etcdpp the part that is in use, and in etcd the whole file.
std::int64_t counted_bytes(const MemberAnswer& answer);
/// What a compaction would free, at most.
std::int64_t history_bytes(const ClusterReport& report, const MemberAnswer& answer);
/// Whether a database of this size has room for a large write.
bool takes_writes(const ClusterReport& report, std::int64_t bytes, std::int64_t quota);

/// Whole sentences about what is in the member's database, with the largest prefixes.
std::string space_text(const ClusterReport& report, const MemberAnswer& answer);

}  // namespace etcdpp::ctl
