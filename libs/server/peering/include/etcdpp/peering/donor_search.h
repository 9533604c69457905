#pragma once

#include <memory>
#include <vector>

#include <etcdpp/datadir/self_repair.h>
#include <etcdpp/net/tls.h>
#include <etcdpp/state/membership.h>

namespace etcdpp::server {

/// The first step of a refill: waits until another voter answers whose files are sound, and returns the members as it
/// knows them. So the files stay where they are while nobody could replace them. It asks the members of the promises
/// and of --initial-cluster.
///
/// Threads: it may block for ever, and says so in the log. The error is kRemovedMember if the cluster no longer has
/// this member.
base::Result<std::vector<MemberRecord>> wait_for_donor(const RepairOptions& options, const RepairPlan& plan,
                                                       std::shared_ptr<net::Tls> tls);

}  // namespace etcdpp::server
