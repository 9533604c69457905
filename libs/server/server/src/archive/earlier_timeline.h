#pragma once

#include <cstdint>
#include <optional>

#include <etcdpp/archive/timeline.h>
#include <etcdpp/archive/upload.h>
#include <etcdpp/state/membership.h>

namespace etcdpp::server {

/// Finds the timeline that a new shadow should continue, because voters that run etcd cannot tell it.
///
/// That is the cluster's newest timeline in the store, provided that its last writer is a removed member. A cluster
/// that was wiped or restored may have the same ID, but has forgotten its removed members. Errors: those of the store.
base::Result<std::optional<archive::Timeline>> find_earlier_timeline(objects::Store& store, std::uint64_t cluster_id,
                                                                     const Membership& membership);

}  // namespace etcdpp::server
