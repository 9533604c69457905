#include "restarts.h"

#include <array>
#include <string>
#include <utility>

#include <etcdpp/datadir/self_repair.h>
#include <etcdpp/raft/errc.h>
#include <etcdpp/repair/errc.h>
#include <etcdpp/repair/known_loss.h>
#include <etcdpp/wal/remains.h>

namespace etcdpp::server {

namespace {

using FindingKind = repair::Finding::Kind;

constexpr std::array<std::pair<FindingKind, std::string_view>, 4> kFindingPrefixes = {{
    {FindingKind::kDatabase, "database: "},
    {FindingKind::kLog, "log: "},
    {FindingKind::kRequested, "requested: "},
    {FindingKind::kRolledBack, "rolled back: "},
}};
constexpr const char* kEarlyBootstrap =
    "this member started empty before its restored peers, so it has the wrong cluster ID";

}  // namespace

std::string encode_finding(const repair::Finding& finding) {
  for (const auto& [kind, prefix] : kFindingPrefixes)
    if (kind == finding.kind) return std::string(prefix) + finding.what;
  return {};
}

std::function<void(const base::Error&)> restart_or_fail(const Server::Options& options) {
  // The next run would obey these flags once more, and would repair nothing.
  const bool forced = options.config.force_new_cluster || options.config.force_truncate_wal;
  const std::string mode = forced ? std::string("off") : options.config.self_repair;
  const repair::KnownLoss loss(options.env, options.config.effective_data_dir(), options.config.wal_dir);
  return [mode, loss, &logger = options.logger, restart = options.on_restart,
          fail = options.on_failure](const base::Error& error) {
    if (error.code == raft::Errc::kLostEntries) {
      if (const auto marked = loss.mark_promises_outdated(); !marked)
        logger.error("failed to record the loss of entries; do not start this member on its data directory again",
                     {{"error", marked.error().message()}});
    }
    if (restart && mode != "off" && shows_damage(error)) restart({}, true);
    if (restart && mode == "replace" && error.code == raft::Errc::kLostEntries)
      restart(encode_finding({FindingKind::kRolledBack, error.cause()}), true);
    if (fail) fail(error);
  };
}

std::function<void(const repair::Finding&)> restart_in_order(const Server::Options& options) {
  if (!options.on_restart) return nullptr;
  return [restart = options.on_restart](const repair::Finding& finding) { restart(encode_finding(finding), false); };
}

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

std::optional<repair::Finding> decode_finding(std::string_view text) {
  for (const auto& [kind, prefix] : kFindingPrefixes)
    if (text.starts_with(prefix)) return repair::Finding{kind, std::string(text.substr(prefix.size()))};
  return std::nullopt;
}

}  // namespace etcdpp::server
