#include "early_bootstrap.h"

#include <string>

#include <etcdpp/datadir/self_repair.h>
#include <etcdpp/repair/errc.h>
#include <etcdpp/wal/remains.h>

namespace etcdpp::server {

namespace {

constexpr const char* kEarlyBootstrap =
    "this member started empty before its restored peers, so it has the wrong cluster ID";

}  // namespace

std::function<void()> restart_to_join(const Server::Options& options) {
  // The finding is cleared once the member starts without files, so here it means that they had to stay.
  if (options.on_restart && options.finding != kEarlyBootstrap)
    return [restart = options.on_restart] { restart(kEarlyBootstrap, false); };
  return [&logger = options.logger] {
    logger.error(std::string(kEarlyBootstrap) + ". Stop it, move its data directory away, and start it again");
  };
}

base::Result<> undo_early_bootstrap(const Server::Options& options) {
  if (options.finding != kEarlyBootstrap) return {};
  ETCDPP_ASSIGN(const wal::Remains found, wal::read_remains(options.env, options.config.effective_wal_dir()));
  const bool only_bootstrapped = found.highest_term <= 1 && found.hard_state.vote == raft::kNone;
  if (!found.damage.empty() || !found.owner || !only_bootstrapped) return {};
  RepairPlan plan{.decision = {},
                  .finding = {repair::Finding::Kind::kRequested, kEarlyBootstrap},
                  .promises = {.member_id = found.owner->node_id, .cluster_id = found.owner->cluster_id},
                  .refusal = repair::Errc::kNotRepaired};
  plan.decision.action = repair::Action::kNewId;
  return carry_out({options.config, options.env, options.clock, options.logger}, plan);
}

}  // namespace etcdpp::server
