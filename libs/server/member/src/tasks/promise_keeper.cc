#include "promise_keeper.h"

#include <algorithm>
#include <utility>

#include <etcdpp/datadir/bootstrap.h>

namespace etcdpp::server {

PromiseKeeper::PromiseKeeper(const repair::Promises& promises, Ports ports)
    : ports_(std::move(ports)), under_floor_(promises.floor.has_value()), members_(promises.members) {
  MemberState::Repairs& repairs = ports_.member.repairs;
  for (const repair::Method method : repair::kMethods) {
    repairs.counts.emplace_back(to_string(method), promises.tally(method).count);
    repairs.last_milliseconds = std::max(repairs.last_milliseconds, promises.tally(method).last_milliseconds);
  }
  if (!promises.floor) return;
  repairs.floor_term = promises.floor->term;
  ports_.member.refilling = true;
  ports_.logger.warn("this member is refilling; until it has caught up, it serves no clients and does not campaign",
                     {{"floor-term", promises.floor->term}});
}

// Until it is published, the member may be on its way through earlier memberships.
void PromiseKeeper::look(const std::shared_ptr<const ClusterFacts>& facts) {
  if (!ports_.member.published || std::exchange(seen_, facts) == facts) return;
  auto members = members_to_promise(facts->membership, ports_.member.member_id);
  if (!members || *members == members_) return;
  members_ = *std::move(members);
  ports_.log.amend([members = members_](repair::Promises& promises) { promises.members = members; });
}

void PromiseKeeper::floor_dropped() {
  ports_.log.amend([](repair::Promises& promises) { promises.floor.reset(); },
                   [this] {
                     ports_.tasks.post([this] {
                       under_floor_ = false;
                       ready_if_due();
                     });
                   });
}

void PromiseKeeper::ready_if_due() {
  if (under_floor_ || !ports_.member.published) return;
  if (ports_.member.refilling.exchange(false))
    ports_.logger.info("this member is refilled", {{"applied-index", ports_.member.applied.load()}});
  if (ports_.on_ready) ports_.on_ready();
}

}  // namespace etcdpp::server
