#pragma once

#include <etcdpp/objects/store.h>

#include "cli/flags.h"

namespace etcdpp::ctl {

inline constexpr FlagSpec kIncludeDeletedFlag{
    "include-deleted", 0, FlagKind::kBool, "false",
    "in a bucket with versioning, also use deleted objects, and read the oldest version of each"};
inline constexpr FlagSpec kStoreTimeoutFlag{
    "store-timeout", 0, FlagKind::kOwnDuration, "10m0s",
    "how long to wait during an outage of the object store; if given, also wait for one that is down at the start"};

/// How a command with both flags reads from a bucket.
inline objects::StoreOptions store_options_of(const Flags& flags) {
  return {.outage_timeout = flags.duration(kStoreTimeoutFlag.name),
          .wait_for_first_response = flags.changed(kStoreTimeoutFlag.name),
          .include_deleted = flags.boolean(kIncludeDeletedFlag.name)};
}

}  // namespace etcdpp::ctl
