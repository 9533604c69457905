#include "kept_promises.h"

#include <algorithm>

#include <etcdpp/backend/database_file.h>
#include <etcdpp/base/assert.h>
#include <etcdpp/repair/known_loss.h>
#include <etcdpp/wal/layout.h>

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
  return start_checks(options).check_known_loss(stored);
}

base::Result<> check_segment(const BootstrapOptions& options, const repair::Promises& promises) {
  return accepts_losses(options.config) ? base::Result<>() : start_checks(options).check_segment(promises);
}

base::Result<> check_hard_state(const BootstrapOptions& options, const repair::Promises& promises, bool restored,
                                wal::Wal& log, raft::HardState& state) {
  if (!restored && !accepts_losses(options.config)) return start_checks(options).check_hard_state(promises, state);
  // Without a hard state, the member bootstraps again.
  if (!promises.exceed(state) || state.empty()) return {};
  state.term = promises.term;
  state.vote = promises.vote;
  return log.save(state, {});
}

base::Result<> record_promises(const BootstrapOptions& options, repair::Promises promises, Bootstrapped& boot) {
  const config::Config& config = options.config;
  const raft::HardState state = boot.raft_storage->hard_state();
  ETCDPP_ASSERT(promises.member_id == boot.member_id && promises.cluster_id == boot.cluster_id,
                "the promises file gets the ids of the WAL");
  ETCDPP_ASSERT(is_forced(config) || state.empty() || !promises.exceed(state),
                "only a forced start takes back a term or a vote");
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
