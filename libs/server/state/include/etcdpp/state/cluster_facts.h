#pragma once

#include <string>

#include <etcdpp/state/alarms.h>
#include <etcdpp/state/membership.h>

namespace etcdpp::server {

/// Facts about the cluster and this member that rarely change. Apply publishes a new copy after each change
/// (ApplyLoop::facts()), and everybody else reads it.
struct ClusterFacts {
  Membership membership;
  Alarms alarms;
  /// For example "3.7.0". Empty in a new database.
  std::string storage_version;
};

}  // namespace etcdpp::server
