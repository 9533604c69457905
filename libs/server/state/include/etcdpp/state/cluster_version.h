#pragma once

#include <compare>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/raft/types.h>

namespace etcdpp::server {

/// The version of a server or of the whole cluster. Only the first two parts count.
struct Version {
  unsigned major = 0;
  unsigned minor = 0;

  /// Reads "3.7.4" or "3.7.0-rc.0". Nothing if it is not such a text.
  static std::optional<Version> parse(std::string_view text);
  /// For example "3.7.0", as it is stored.
  std::string text() const;
  friend auto operator<=>(const Version&, const Version&) = default;
};

/// The version of this server.
Version own_version();
/// The version that this server offers when the version of the cluster is decided. It is own_version(), unless the operator holds the
/// cluster at a lower one (`held`, from --hold-cluster-version). Holding lowers nothing, so it is never below `cluster`.
Version offered_version(std::string_view held, std::string_view cluster);
/// The newest etcd that has no storage version in its database, and allows only one learner.
inline constexpr Version kEtcd35{3, 5};
/// Remaining times of leases are stored if the cluster has at least this version.
inline constexpr Version kCheckpointsPersist{3, 6};
/// What is decided for the cluster if a member did not tell its version at the first decision.
inline constexpr Version kLowestVersion{3, 0};

/// What the other members have answered when they were asked for their versions.
using MemberVersions = std::map<raft::NodeId, std::optional<Version>>;

/// The version that the leader should propose for the cluster, if it should change: the lowest one of all members. It only falls if
/// the operator has allowed a downgrade to `target`, which is then the previous minor version. If a member does not answer, it stays
/// as it is. `own` is what the leader offers.
std::optional<Version> decide_version(std::string_view present, const MemberVersions& others, std::optional<Version> target = {},
                                      Version own = own_version());

}  // namespace etcdpp::server
