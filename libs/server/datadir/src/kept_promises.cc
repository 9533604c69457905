#include "kept_promises.h"

#include <algorithm>

#include <fmt/format.h>

#include <etcdpp/backend/database_file.h>
#include <etcdpp/repair/errc.h>
#include <etcdpp/repair/known_loss.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/remains.h>

namespace etcdpp::server {

namespace {

bool is_forced(const config::Config& config) {
  return config.force_truncate_wal || config.force_new_cluster;
}

bool accepts_losses(const config::Config& config) {
  return is_forced(config) || config.unsafe_no_fsync;
}

/// Whether the log changes the members after the last entry that the database has applied.
bool members_will_change(const Bootstrapped& boot) {
  raft::MemoryStorage& log = *boot.raft_storage;
  std::vector<raft::Entry> rest;
  return log.entries(boot.applied->opened_index() + 1, log.last_index() + 1, raft::kNoLimit, rest) &&
         std::ranges::any_of(rest, [](const raft::Entry& entry) { return entry.type != raft::EntryType::kNormal; });
}

base::Error behind_promises(const config::Config& config, const std::string& has, const std::string& had) {
  return base::Error(
      repair::Errc::kLogBehindPromises,
      fmt::format("the log in {} ends with {}, but {} records {}; restore the whole log, or accept the "
                  "loss, which may include acknowledged writes, with --force-truncate-wal",
                  config.effective_wal_dir(), has, repair::promises_path(config.effective_data_dir()), had));
}

}  // namespace

base::Result<> check_known_loss(const BootstrapOptions& options, const std::optional<repair::Promises>& stored) {
  const config::Config& config = options.config;
  const repair::KnownLoss loss(options.env, config.effective_data_dir(), config.wal_dir);
  if (!loss.any()) return {};
  const bool only_markers_left = !stored && !wal::exists(options.env, config.effective_wal_dir()) &&
                                 !options.env.exists(backend::database_path(config.effective_data_dir()));
  // A member that joins has an id that has never served, so the markers are those of its predecessor.
  if (only_markers_left && (options.joining || is_forced(config))) return loss.clear();
  if (is_forced(config)) return {};
  // A crash or a full disk may have left only one disk marked. The start fails in any case.
  if (loss.promises_are_outdated()) static_cast<void>(loss.mark_promises_outdated());
  const auto owner = wal::read_metadata(options.env, config.effective_wal_dir());
  const bool of_this_member = stored && (!owner || *owner == wal::Metadata{stored->member_id, stored->cluster_id});
  return loss.check(of_this_member && stored->floor);
}

base::Result<repair::Promises> promises_of(const BootstrapOptions& options, const wal::Metadata& owner) {
  ETCDPP_ASSIGN(const auto stored, repair::read_promises(options.env, options.config.effective_data_dir()));
  if (stored && stored->member_id == owner.node_id && stored->cluster_id == owner.cluster_id) return *stored;
  return repair::Promises{.member_id = owner.node_id, .cluster_id = owner.cluster_id};
}

base::Result<> check_segment(const BootstrapOptions& options, const repair::Promises& promises) {
  if (promises.segment == 0 || accepts_losses(options.config)) return {};
  ETCDPP_ASSIGN(const std::uint64_t newest, wal::newest_segment(options.env, options.config.effective_wal_dir()));
  if (newest >= promises.segment) return {};
  return behind_promises(options.config, fmt::format("segment {:x}", newest),
                         fmt::format("segment {:x}", promises.segment));
}

base::Result<> check_hard_state(const BootstrapOptions& options, const repair::Promises& promises, bool restored,
                                wal::Wal& log, raft::HardState& state) {
  if (!promises.exceed(state)) return {};
  if (!restored && !accepts_losses(options.config))
    return behind_promises(options.config, fmt::format("term {} and vote {:x}", state.term, state.vote),
                           fmt::format("term {} and vote {:x}", promises.term, promises.vote));
  if (state.empty()) return {};  // the member begins again with its first entries
  state.term = promises.term;
  state.vote = promises.vote;
  return log.save(state, {});
}

base::Result<> record_promises(const BootstrapOptions& options, repair::Promises promises, Bootstrapped& boot) {
  const config::Config& config = options.config;
  const raft::HardState state = boot.raft_storage->hard_state();
  promises.term = state.term;
  promises.vote = state.vote;
  promises.segment = wal::parse_segment_name(boot.log->tail_name())->sequence;
  promises.wal_dir = config.wal_dir;
  if (is_forced(config) || config.force_skip_entry != 0) promises.log_has_history = false;
  // During a refill or a replay, the database has an outdated list of members. The promises file then keeps its own.
  const bool is_behind = promises.floor || (!promises.members.empty() && members_will_change(boot));
  if (auto members = members_to_promise(boot.applied->membership, boot.member_id); members && !is_behind)
    promises.members = *std::move(members);
  const repair::KnownLoss loss(options.env, config.effective_data_dir(), config.wal_dir);
  if (const auto checked = loss.check(promises.floor.has_value()); !checked && is_forced(config)) {
    options.logger.warn("ACKNOWLEDGED WRITES MAY BE LOST; the member starts, because a --force flag was given",
                        {{"error", checked.error().message()}});
    ETCDPP_TRY(loss.clear());
  }
  ETCDPP_ASSIGN(boot.promises, repair::PromiseFile::open(options.env, config.effective_data_dir()));
  return boot.promises->write(std::move(promises));
}

std::optional<std::vector<MemberRecord>> members_to_promise(const Membership& membership, std::uint64_t self) {
  if (!membership.find(self)) return std::nullopt;
  std::vector<MemberRecord> members;
  for (const auto& [id, member] : membership.members()) members.emplace_back(member).client_urls.clear();
  return members;
}

}  // namespace etcdpp::server
