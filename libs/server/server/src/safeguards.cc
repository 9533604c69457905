#include "safeguards.h"

#include <algorithm>
#include <utility>

#include <etcdpp/member/loops/log_pace.h>
#include <etcdpp/peering/initial_check.h>
#include <etcdpp/raft/errc.h>
#include <etcdpp/state/divergence.h>
#include <etcdpp/state/errc.h>

#include "restarts.h"

namespace etcdpp::server {

Safeguards::Safeguards(Parts parts)
    : parts_(std::move(parts)),
      repairs_({member_, env_, parts_.peer_tls, restart_in_order(parts_.options),
                [this] { return network_.most_received_bytes(); }}),
      replacements_(member_.basics(), member_.cluster(), env_, network_, parts_.peer_thread, changes_,
                    [this] { parts_.ports.on_promoted(); }) {}

base::Result<> Safeguards::open(bool existed) {
  ETCDPP_TRY(recall_divergence(existed));
  if (config_.feature_gates.initial_corrupt_check && existed && !member_.state().refilling && !member_.state().shadow)
    ETCDPP_TRY(compare_with_others(member_, parts_.peer_tls));
  repairs_.add_endpoint(network_.http());
  if (awaits_promotion()) parts_.ports.await_promotion();
  if (config_.scrub_interval > base::Duration{}) add_scrubber();
  // The filters that only drop messages come before those that hold them back.
  ETCDPP_TRY(guard_restore());
  if (config_.shadow) network_.filters().add(shadow_.emplace(member_, network_, env_, [this] { turn_away(); }));
  guard_rollback(existed);
  guard_origin();
  return {};
}

base::Result<> Safeguards::start() {
  repairs_.start();
  if (shadow_) ETCDPP_TRY(shadow_->start());
  if (const auto started = scrubber_ ? scrub_thread_.start([this] { scrubber_->run(); }) : base::Result<>(); !started)
    logger_.error("failed to start the scrub; raise the limit on threads, and restart the member",
                  {{"error", started.error().message()}});
  return {};
}

void Safeguards::stop() {
  repairs_.stop();
  scrub_thread_.join();
  if (shadow_) shadow_->stop();
  if (restore_guard_) restore_guard_->stop();
}

base::Result<> Safeguards::guard_restore() {
  // Only restored files open with a known loss that no floor covers.
  const repair::KnownLoss loss(env_, config_.effective_data_dir(), config_.wal_dir);
  if (loss.check(member_.state().refilling)) return {};
  restore_guard_.emplace(RestoreGuard::Ports{member_, loss, parts_.peer_tls, restart_in_order(parts_.options)});
  network_.filters().add(*restore_guard_);
  return restore_guard_->start();
}

void Safeguards::guard_rollback(bool existed) {
  std::optional<RollbackGuard::Start> start;
  // Only --self-repair=replace can act on a finding. A refill and a truncation lose entries on purpose.
  if (config_.self_repair == "replace" && !member_.state().refilling && !config_.force_truncate_wal) {
    const raft::RawNode& raft = member_.raft_loop().raft();
    const auto [term, index] = raft.last_entry();
    start = {.term = std::max(raft.term(), term), .last_index = index, .founded_now = !existed && index != 0};
  }
  // The member may not have applied the entries that add the others yet.
  const auto ask = [this](const net::OutgoingRequest& request, std::move_only_function<void(PeerAnswers)> then) {
    network_.ask_known(request, config_.election_timeout, std::move(then));
  };
  const auto release = [this](raft::Message message) { network_.release_incoming(std::move(message)); };
  const auto fail = [this](const std::string& evidence) {
    member_.failure().report("the data directory of this member was emptied, or is an old copy",
                             base::Error(raft::Errc::kLostEntries, evidence));
  };
  rollback_guard_.emplace(start, network_.http(), RollbackGuard::Ports{member_.state(), ask, release, fail});
  network_.filters().add(*rollback_guard_);
}

void Safeguards::guard_origin() {
  // The first entries have term 1, and the first leader a later one.
  const auto [term, index] = member_.raft_loop().raft().last_entry();
  const bool empty =
      term == 1 && member_.views().revision() <= 1 && member_.facts()->membership.cluster_version().empty();
  const auto ask = [this](raft::NodeId id, net::OutgoingRequest request, Done<PeerAnswer> done) {
    network_.ask(id, std::move(request), config_.request_timeout(), std::move(done));
  };
  const auto send = [this](raft::Message message) { network_.release_outgoing(std::move(message)); };
  const MemberState& state = member_.state();
  origin_guard_.emplace(empty ? index : 0, OriginGuard::Ports{state.cluster_id, state.applied, logger_, ask, send,
                                                              restart_to_join(parts_.options)});
  network_.filters().add(*origin_guard_);
}

void Safeguards::add_scrubber() {
  scrubber_.emplace(scrub::Scrubber::Ports{
      .env = env_,
      .clock = member_.clock(),
      .logger = logger_,
      .data_dir = config_.effective_data_dir(),
      .wal_dir = config_.effective_wal_dir(),
      .interval = config_.scrub_interval,
      .database = [this] { return member_.storage().database(); },
      .needed_segments = [this] { return member_.wal_loop().locked_segments(); },
      .log_is_slow = [this, pace = LogPace()]() mutable { return pace.is_slow(member_.storage().present_sync()); },
      .rest = [this](base::Duration time) { return scrub_thread_.sleep(time); },
      .on_finding = [this](scrub::Part part, const base::Error& damage) { report_damage(part, damage); },
      .on_clean_pass = [this] { repairs_.withdraw_log_damage(); },
  });
}

void Safeguards::report_damage(scrub::Part part, const base::Error& damage) {
  if (member_.deletion_detector().check()) return;
  using Kind = repair::Finding::Kind;
  const auto reported = repairs_.report({part == scrub::Part::kLog ? Kind::kLog : Kind::kDatabase, damage.message()});
  if (!reported)
    logger_.error("this member runs on with damaged files; save a snapshot now",
                  {{"error", reported.error().message()}});
}

base::Result<> Safeguards::recall_divergence(bool existed) {
  if (!env_.exists(divergence_mark(config_))) return {};
  // The data are new, or the operator has chosen them as those of a new cluster.
  if (!existed || config_.force_new_cluster) return remove_divergence_mark(env_, config_, logger_);
  member_.set_diverged();
  parts_.ports.health.give_up(make_error_code(Errc::kDiverged).message());
  log_divergence(config_, member_.facts()->membership, member_.state().member_id, logger_);
  return {};
}

void Safeguards::turn_away() {
  if (const auto marked = write_divergence_mark(env_, config_); !marked)
    logger_.error("failed to mark the data directory as diverged; do not start this member on it again",
                  {{"error", marked.error().message()}});
  parts_.ports.health.give_up(make_error_code(Errc::kDiverged).message());
  log_divergence(config_, member_.facts()->membership, member_.state().member_id, logger_);
  // New calls are refused already. The open ones end with their connections.
  static_cast<void>(parts_.readers.run([this] { parts_.ports.disconnect(); }));
}

void Safeguards::collect(Families& families) {
  if (scrubber_) {
    const scrub::Scrubber::Stats now = scrubber_->stats();
    const auto seconds = [](base::Duration time) { return std::chrono::duration<double>(time).count(); };
    families.gauge("etcdpp_scrub_age_seconds", "Time since the last whole scrub, or since the data directory was made.",
                   seconds(now.age));
    families.gauge("etcdpp_scrub_interval_seconds", "The value of --scrub-interval.", seconds(config_.scrub_interval));
    families.gauge("etcdpp_scrub_damaged", "1 from a finding of the scrub until the files are found intact.",
                   now.damaged && member_.state().damaged);
    families.counter("etcdpp_scrub_passes_total", "Whole scrubs of database and log.", static_cast<double>(now.passes));
    families.counter("etcdpp_scrub_read_bytes_total", "Bytes that the scrub has read from the disk.",
                     static_cast<double>(now.read_bytes));
    families.counter("etcdpp_scrub_findings_total", "Damage that the scrub has found and confirmed.",
                     static_cast<double>(now.findings));
  }
  families.gauge("etcdpp_repair_needs_donor",
                 "1 while the database is corrupt, and this member cannot rebuild it from its own WAL.",
                 repairs_.database_state().needs_donor.value_or(false));
  families.gauge("etcdpp_compaction_waiting", "1 while corruption holds up a compaction, so that the database grows.",
                 member_.compaction_waits());
  if (shadow_) shadow_->collect(families);
  families.gauge("etcdpp_replacement_in_progress", "1 while this member, under a new id, waits for its promotion.",
                 awaits_promotion());
}

}  // namespace etcdpp::server
