#pragma once

#include <functional>
#include <memory>
#include <vector>

#include <etcdpp/datadir/self_repair.h>
#include <etcdpp/net/tls.h>
#include <etcdpp/state/membership.h>

namespace etcdpp::server {

/// Waits until a voter responds that could refill this member (choose_donor()), and returns the membership as that
/// voter knows it. Call it before moving damaged files aside, so that they stay in place while nobody could replace
/// them. It asks the members named in the promises file and in --initial-cluster, and those that they know.
///
/// It may block indefinitely. It then logs why, and calls `on_wait` once. The error is kRemovedMember if the cluster no
/// longer has this member.
base::Result<std::vector<MemberRecord>> wait_for_donor(const RepairOptions& options, const RepairPlan& plan,
                                                       std::shared_ptr<net::Tls> tls, std::function<void()> on_wait);

}  // namespace etcdpp::server
