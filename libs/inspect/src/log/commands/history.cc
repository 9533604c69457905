// waldump --history: shows every write to one key. As far as the log is complete, the store is replayed. After that, the
// writes are inferred, with the help of the database beside the log.

#include <limits>

#include <etcdpp/inspect/log/dump.h>
#include <etcdpp/inspect/log/errc.h>
#include <fmt/format.h>

#include "log/history/history_printer.h"
#include "log/history/inference.h"
#include "log/history/store_model.h"
#include "log/history/v2_keys.h"
#include "log/text/verdict_text.h"

namespace etcdpp::inspect::log {

namespace {

// LoggedKeys has 32 bits for a revision.
constexpr std::uint64_t kMostReplayed = std::numeric_limits<std::uint32_t>::max() - 1;

class History {
 public:
  History(base::Env& env, const LogFiles& files, base::BytesView key, const Style& style, const DumpHooks& hooks, Output& out)
      : env_(env), files_(files), key_(key), hooks_(hooks), out_(out), log_(env, files), printer_(key, style, out) {}

  base::Result<> run(LogWalker& walker) {
    ETCDPP_TRY(log_.read(walker));
    const LogCheck& check = walker.check();
    commit_ = check.state().commit;
    const wal::SnapshotMarker* marker = check.newest_marker();
    const std::uint64_t last = log_.stretches().empty() ? 0 : log_.stretches().back().last;
    end_index_ = std::max({last, commit_, marker ? marker->index : 0});
    v2_key_.emplace(key_, !log_.restored() && log_.term_at(1) != 0);
    ETCDPP_TRY(replay());
    if (!end_.not_replayed.empty() && out_.alive()) ETCDPP_TRY(infer(check));
    printer_.end(end_);
    return {};
  }

 private:
  void note(const EntryView& entry) {
    refusals_.note(entry);
    for_each_operation(entry, [&](const Operation& operation) {
      if (operation.what == Operation::What::kPut && operation.lease != 0 && operation.key == key_) leases_.emplace(operation.lease, false);
    });
  }

  // Returns false if nobody reads the output any more.
  bool show(const EntryView& entry, bool trusted, std::span<const KeyWrite> writes) {
    if (entry.index != shown_ + 1 || !trusted) v2_key_->forget();
    shown_ = entry.index;
    const bool committed = trusted && entry.index <= commit_;
    for (const KeyWrite& write : writes) printer_.row(entry, committed, write);
    if (const auto write = v2_key_->apply(entry)) printer_.row(entry, committed, *write);
    if (!trusted) v2_key_->forget();
    return out_.alive();
  }

  base::Result<> stop_replay(std::string why) {
    end_.not_replayed = std::move(why);
    return {};
  }

  base::Result<> replay() {
    if (log_.restored()) return stop_replay("the member's database came from a snapshot");
    if (log_.term_at(1) == 0 && (end_index_ > 0 || !files_.from_first())) return stop_replay("the log does not contain the first entry");
    StoreModel model(log_, key_);
    for (const EffectiveLog::Stretch& stretch : log_.stretches()) {
      if (stretch.first != shown_ + 1) break;
      if (hooks_.progress) hooks_.progress(stretch.position, log_.stretches().back().position);
      ETCDPP_ASSIGN(const auto entries, log_.load(stretch));
      for (const EffectiveLog::Entry& each : entries) {
        const EntryView& entry = each.view;
        if (entry.index > stretch.trusted_up_to) break;
        if (entry.index > kMostReplayed) return stop_replay("the log is too long to be replayed");
        if (entry.kind == "undecodable" || entry.kind == "unknown") return stop_replay("an entry's request cannot be read");
        const std::vector<KeyWrite> writes = model.apply(entry);
        ETCDPP_TRY(log_.status());
        if (!show(entry, true, writes)) return {};
      }
    }
    if (shown_ < end_index_) return stop_replay(fmt::format("entries are missing after index {}", shown_));
    end_.store_revision = model.revision();
    return {};
  }

  base::Result<> infer(const LogCheck& check) {
    for (const EffectiveLog::Stretch& stretch : log_.stretches()) {
      ETCDPP_ASSIGN(const auto entries, log_.load(stretch));
      for (const EffectiveLog::Entry& entry : entries) note(entry.view);
    }
    Inference::Question question{key_, refusals_, leases_, end_index_};
    const base::Result<> witnessed = infer_with_database(check, question);
    if (witnessed) return {};
    const base::Error& error = witnessed.error();
    const bool misfit = error.code == Errc::kMisfit;
    end_.no_database = misfit || error.code == Errc::kNoWitness ? error.context : error.message();
    if (misfit) question.doubt = "the database beside the log does not fit it";
    Inference inference(log_, nullptr, question, hooks_);
    return show_rest(inference);
  }

  base::Result<> infer_with_database(const LogCheck& check, const Inference::Question& question) {
    ETCDPP_ASSIGN(const auto witness, Witness::open(env_, files_, check, log_, key_, leases_));
    Inference inference(log_, witness.get(), question, hooks_);
    ETCDPP_TRY(inference.prepare());
    // No row is printed before it is clear that the database fits the whole log.
    ETCDPP_TRY(inference.run([](const EntryView&, bool, std::span<const KeyWrite>) { return true; }));
    // A member applies only committed entries, and records the commit index later.
    if (log_.term_at(witness->facts().applied_index) != 0) commit_ = std::max(commit_, witness->facts().applied_index);
    end_.database = witness->facts().path;
    return show_rest(inference);
  }

  base::Result<> show_rest(Inference& inference) {
    const auto visit = [this](const EntryView& entry, bool trusted, std::span<const KeyWrite> writes) {
      return entry.index <= shown_ || show(entry, trusted, writes);
    };
    ETCDPP_ASSIGN(const Between revision, inference.run(visit));
    if (revision.exact()) end_.store_revision = revision.least;
    return {};
  }

  base::Env& env_;
  const LogFiles& files_;
  const base::Bytes key_;
  const DumpHooks& hooks_;
  Output& out_;
  EffectiveLog log_;
  HistoryPrinter printer_;
  Refusals refusals_;
  /// The leases that puts of the key name.
  LeaseKnowledge leases_;
  std::optional<V2Key> v2_key_;
  std::uint64_t commit_ = 0;
  std::uint64_t end_index_ = 0;
  /// The index of the last entry whose writes are printed.
  std::uint64_t shown_ = 0;
  HistoryEnd end_;
};

}  // namespace

base::Result<Ending> history(base::Env& env, std::span<const std::string> paths, base::BytesView key, const Style& style, const DumpHooks& hooks,
                             const Sink& out) {
  ETCDPP_ASSIGN(const std::vector<LogFiles> logs, find_logs(env, paths));
  Output output(out);
  Ending worst = Ending::kIntact;
  for (const LogFiles& log : logs) {
    LogWalker walker(env, log, hooks);
    ETCDPP_TRY(History(env, log, key, style, hooks, output).run(walker));
    write_verdict(log, walker, style, walker.frames(), output);
    worst = worse(worst, walker.ending());
  }
  output.flush();
  return worst;
}

}  // namespace etcdpp::inspect::log
