#pragma once

#include <cstdint>

#include <etcdserverpb/rpc.pb.h>

#include "system/failure.h"

namespace etcdpp::ctl {

class Session;

/// Waits until the learner has started and caught up, however long that takes, and promotes it. It gives up if the
/// learner is removed, or if the cluster fails each call for a minute.
Outcome<etcdserverpb::MemberPromoteResponse> promote_when_ready(Session& session, std::uint64_t id);

}  // namespace etcdpp::ctl
