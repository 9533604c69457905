#include <etcdpp/inspect/log/changes.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>

#include <etcdpp/inspect/log/errc.h>

#include "log/changes/partial_store.h"
#include "log/history/refusals.h"

namespace etcdpp::inspect::log {

namespace {

/// What is not proved after so many passes stays uncertain.
constexpr int kMaxProofPasses = 10;
constexpr const char* kContradicted = "the database and the WAL contradict each other";

/// Readable entries without a gap.
struct EntryRun {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
};

/// Reads the parts of a source in turn.
class ChangeReader {
 public:
  ChangeReader(base::Env& env, const WalSource& source, const KeySelector& keys, const DumpHooks& hooks,
               const ChangeVisitor& visitor)
      : env_(env), source_(source), keys_(keys), hooks_(hooks), visitor_(visitor) {}

  base::Result<ChangeSummary> read() {
    summary_.notes = source_.warnings;
    for (const WalSource::Part& part : source_.parts)
      if (!stopped_) ETCDPP_TRY(read_part(part));
    return std::move(summary_);
  }

 private:
  using Visit = std::function<base::Result<>(const EntryView&)>;

  base::Result<> read_part(const WalSource::Part& part) {
    ETCDPP_ASSIGN(const std::vector<LogFiles> logs, find_logs(env_, std::span(&part.path, 1)));
    files_ = logs.front();
    LogWalker walker(env_, files_, hooks_);
    ETCDPP_TRY(log_.emplace(env_, files_).read(walker));
    summary_.ending = worse(summary_.ending, walker.ending());
    const bool intact = walker.ending() == Ending::kIntact || walker.ending() == Ending::kTornTail;
    if (!intact) summary_.notes.push_back("The WAL is not intact, so changes may be missing: " + walker.text() + ".");
    commit_ = walker.check().state().commit;
    open_database(part, walker.check());
    ETCDPP_ASSIGN(const std::vector<EntryRun> runs, find_runs(part.last_index, intact));
    for (const EntryRun& run : runs) {
      if (stopped_) return {};
      if (read_until_ == 0 && run.first > 1 && !source_.range.since)
        summary_.notes.push_back(fmt::format("The WAL begins at entry {}, and has no earlier changes.", run.first));
      note_gap_until(run.first - 1);
      ETCDPP_TRY(read_run(run));
      read_until_ = std::max(read_until_, run.last);
    }
    note_gap_until(std::min(commit_, part.last_index));
    return {};
  }

  void open_database(const WalSource::Part& part, const LogCheck& check) {
    database_.reset();
    no_database_ = "entries between them and the database are missing";
    const auto opened = [&]() -> base::Result<> {
      ETCDPP_ASSIGN(auto witness, part.base_snapshot.empty() ? Witness::open(env_, files_, check, *log_, {}, {})
                                                             : Witness::open_base_snapshot(env_, part.base_snapshot));
      ETCDPP_ASSIGN(database_, StoredRows::read(std::move(witness)));
      // A member applies only committed entries, and records the commit index later.
      commit_ = std::max(commit_, database_->facts().applied_index);
      return {};
    }();
    if (!opened)
      no_database_ = opened.error().code == Errc::kNoWitness ? opened.error().context : opened.error().cause();
  }

  base::Result<> each_entry(EntryRun run, const Visit& visit) {
    const auto& all = log_->stretches();
    for (auto stretch = std::ranges::lower_bound(all, run.first, {}, &EffectiveLog::Stretch::last);
         stretch != all.end() && stretch->first <= run.last && !stopped_; ++stretch) {
      if (hooks_.progress) hooks_.progress(stretch->position, all.back().position);
      ETCDPP_ASSIGN(const auto entries, log_->load(*stretch));
      for (const EffectiveLog::Entry& entry : entries)
        if (entry.view.index >= run.first && entry.view.index <= std::min(run.last, stretch->trusted_up_to))
          ETCDPP_TRY(visit(entry.view));
    }
    return {};
  }

  base::Result<std::vector<EntryRun>> find_runs(std::uint64_t last, bool intact) {
    std::vector<EntryRun> runs;
    std::uint64_t previous = 0;
    const auto add = [&](const EntryView& entry) -> base::Result<> {
      // The checksums form a chain, so the first entry after a corrupt one cannot be verified.
      const bool unverified = !intact && previous != 0 && entry.index != previous + 1;
      previous = entry.index;
      if (unverified || entry.kind == "undecodable" || entry.kind == "unknown") return {};
      if (entry.index > read_until_) refusals_.note(entry);
      if (runs.empty() || runs.back().last + 1 != entry.index) runs.push_back({entry.index, entry.index});
      runs.back().last = entry.index;
      return {};
    };
    ETCDPP_TRY(each_entry({1, last}, add));
    return runs;
  }

  void note_gap_until(std::uint64_t last) {
    if (read_until_ == 0 || last <= read_until_) return;
    summary_.notes.push_back(fmt::format("Entries {} to {} are missing, with their changes.", read_until_ + 1, last));
    summary_.revision.reset();
    read_until_ = last;
    if (visitor_.gap) visitor_.gap();
  }

  base::Result<> read_run(EntryRun run) {
    const std::uint64_t before = run.first - 1, applied = database_ ? database_->facts().applied_index : 0;
    from_empty_ = run.first == 1 && !log_->restored();
    Proofs proofs(before, before);
    PartialStore::Inputs inputs{.log = *log_, .proofs = proofs};
    if (!from_empty_ && applied >= before && applied <= run.last) inputs.database = database_.get();
    old_leases_.clear();
    general_doubt_ = nullptr;
    if (!from_empty_ && (inputs.database == nullptr || applied > before)) ETCDPP_TRY(deduce(run, inputs));
    ETCDPP_TRY(pass(run, inputs, true));
    if (proofs.contradicted() && visitor_.gap) visitor_.gap();
    return {};
  }

  /// Fills the proofs. After a contradiction, it starts again with fewer assumptions.
  base::Result<> deduce(EntryRun run, PartialStore::Inputs& inputs) {
    if (inputs.database != nullptr) old_leases_ = database_->leases();
    ETCDPP_TRY(each_entry(run, [this](const EntryView& entry) -> base::Result<> {
      if (entry.kind == "lease_grant") old_leases_.erase(number_field(entry.body, 2));
      return {};
    }));
    if (inputs.database == nullptr) {
      summary_.notes.push_back(
          fmt::format("No database confirms entries {} to {} ({}). Alarms and authentication count as off unless the "
                      "WAL shows them.",
                      run.first, run.last, no_database_));
    }
    const EntryRun unknown{run.first, inputs.database != nullptr ? database_->facts().applied_index : run.last};
    Proofs& proofs = inputs.proofs;
    for (const bool trust_kubernetes : {true, false}) {
      inputs.trust_kubernetes = trust_kubernetes;
      proofs = Proofs(run.first - 1, unknown.last);
      if (inputs.database != nullptr) proofs.bound(unknown.last, Between::exactly(database_->facts().revision));
      proofs.propagate();
      for (int passes = 0; passes < kMaxProofPasses && !proofs.contradicted(); ++passes) {
        ETCDPP_TRY(pass(unknown, inputs, false));
        const bool learned = proofs.propagate();
        if (inputs.database != nullptr) database_->conclude(proofs);
        if (!proofs.propagate() && !learned) break;
      }
      if (!proofs.contradicted()) return {};
    }
    summary_.notes.push_back(fmt::format("Entries {} to {} are uncertain: {}.", run.first, run.last, kContradicted));
    general_doubt_ = kContradicted;
    inputs.database = nullptr;
    proofs = Proofs(run.first - 1, run.last);
    return {};
  }

  base::Result<> pass(EntryRun run, const PartialStore::Inputs& inputs, bool reports) {
    PartialStore store(inputs);
    const EntryView* current = nullptr;
    if (reports) store.report_to(keys_, [&](Change& change) { report(*current, inputs.proofs, change); });
    if (from_empty_) store.start_empty();
    for (const std::uint64_t id : old_leases_) store.assume_lease(id);
    const auto after_entry = [&](std::uint64_t index) -> base::Result<> {
      if (inputs.database == nullptr || index != database_->facts().applied_index) return {};
      store.reach_database();
      return reports && visitor_.database ? visitor_.database(database_->witness().source()) : base::Result<>();
    };
    ETCDPP_TRY(after_entry(run.first - 1));
    ETCDPP_TRY(each_entry(run, [&](const EntryView& entry) -> base::Result<> {
      current = &entry;
      const char* const doubt = refusals_.doubt(entry, database_ ? &database_->facts() : nullptr);
      auto applied = store.apply(entry, general_doubt_ != nullptr ? general_doubt_ : doubt);
      if (!applied) return applied;
      return after_entry(entry.index);
    }));
    summary_.revision = store.revision().exact() ? std::optional(store.revision().least) : std::nullopt;
    return {};
  }

  void report(const EntryView& entry, const Proofs& proofs, Change& change) {
    if (stopped_ || entry.index <= read_until_) return;
    if (source_.times) change.time = source_.times->at(entry.index);
    if (source_.range.is_set() && !(change.time && source_.range.contains(change.time->time))) return;
    change.index = entry.index;
    change.term = entry.term;
    change.request = entry.kind;
    change.user = entry.acting_user();
    change.lease_end = entry.lease_end();
    if (entry.index > commit_ || proofs.contradicted()) {
      change.uncertain = entry.index > commit_ ? "the entry may not have been committed" : kContradicted;
      change.executed = false;
    }
    stopped_ = !visitor_.change(change);
  }

  base::Env& env_;
  const WalSource& source_;
  const KeySelector& keys_;
  const DumpHooks& hooks_;
  const ChangeVisitor& visitor_;
  ChangeSummary summary_;
  std::uint64_t read_until_ = 0;
  bool stopped_ = false;
  Refusals refusals_;

  // The current part.
  LogFiles files_;
  std::optional<EffectiveLog> log_;
  std::uint64_t commit_ = 0;
  std::unique_ptr<StoredRows> database_;
  std::string no_database_;

  // The current run.
  bool from_empty_ = false;
  /// The leases that the database has, and that no entry grants.
  std::set<std::uint64_t> old_leases_;
  const char* general_doubt_ = nullptr;
};

}  // namespace

base::Result<ChangeSummary> read_changes(base::Env& env, const WalSource& source, const KeySelector& keys,
                                         const DumpHooks& hooks, const ChangeVisitor& visitor) {
  return ChangeReader(env, source, keys, hooks, visitor).read();
}

base::Result<Ending> print_changes(base::Env& env, const WalSource& source, base::BytesView key, const Style& style,
                                   const DumpHooks& hooks, const Sink& out) {
  Output output(out);
  HistoryPrinter printer(key, style, output);
  const auto print = [&](const Change& change) {
    EntryView entry;
    entry.index = change.index;
    entry.term = change.term;
    entry.kind = change.request;
    entry.user = change.user;
    entry.has_outer_id = change.lease_end == LeaseEnd::kExpired;
    KeyWrite write{.deletion = change.deletion,
                   .lease = static_cast<std::uint64_t>(change.lease.value_or(0)),
                   .revision = change.sub_revision ? change.revision() : 0,
                   .sub = change.sub_revision.value_or(0),
                   .version = change.version,
                   .uncertain = std::string(change.uncertain),
                   .time = change.time};
    if (change.value) write.value.emplace(*change.value);
    printer.row(entry, true, write);
    return output.alive();
  };
  ETCDPP_ASSIGN(ChangeSummary summary, read_changes(env, source, {base::Bytes(key)}, hooks, {print}));
  HistoryEnd end;
  if (!source.range.until) end.store_revision = summary.revision;
  end.notes = std::move(summary.notes);
  printer.end(end);
  output.flush();
  return summary.ending;
}

}  // namespace etcdpp::inspect::log
