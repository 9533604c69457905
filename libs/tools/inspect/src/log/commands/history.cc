// waldump --history: shows every write to one key. Besides the changes that a ChangeReader finds, these are the requests
// that were refused or skipped, and the writes to the tree of etcd 2.

#include <utility>

#include <etcdpp/inspect/log/dump.h>
#include <fmt/format.h>

#include "log/changes/change_reader.h"
#include "log/history/history_printer.h"
#include "log/history/v2_keys.h"
#include "log/text/verdict_text.h"

namespace etcdpp::inspect::log {

namespace {

// The writes to the key that a request asks for, in any branch.
std::vector<KeyWrite> asked_writes(const EntryView& entry, base::BytesView key) {
  std::vector<KeyWrite> writes;
  for_each_operation(entry, [&](const Operation& operation) {
    const bool is_put = operation.what == Operation::What::kPut;
    if ((!is_put && operation.what != Operation::What::kDelete) || !operation.touches(key)) return;
    writes.push_back({.deletion = !is_put, .lease = operation.lease});
    if (is_put) writes.back().value = base::Bytes(operation.value);
  });
  return writes;
}

class History {
 public:
  History(base::Env& env, base::BytesView key, const Style& style, const DumpHooks& hooks, Output& out)
      : keys_{base::Bytes(key)},
        out_(out),
        printer_(key, style, out),
        visitor_{[this](const Change& change) { return collect(change); }},
        reader_(env, source_, keys_, hooks, visitor_, [this](const EntryView& entry, const ChangeReader::Outcome& outcome) { return show(entry, outcome); }) {}

  base::Result<> run(const LogFiles& files, LogWalker& walker) {
    ETCDPP_TRY(reader_.read_part({}, files, walker));
    const ChangeReader::Findings& found = reader_.findings();
    printer_.end({found.revision, found.incomplete, found.database, found.no_database, {}});
    return {};
  }

 private:
  bool collect(const Change& change) {
    KeyWrite& write = writes_.emplace_back(KeyWrite::of(change));
    if (!change.uncertain.empty() && change.in_database && change.revision() != 0)
      write.uncertain += fmt::format("; revision {} fits, but another request may have made it", change.revision());
    return true;
  }

  // Returns false if nobody reads the output any more.
  bool show(const EntryView& entry, const ChangeReader::Outcome& outcome) {
    const bool skipped = outcome.skipped != nullptr;
    if (skipped || !outcome.refusal.empty()) {
      writes_ = asked_writes(entry, keys_.key);
      for (KeyWrite& write : writes_) (skipped ? write.uncertain : write.refused) = skipped ? outcome.skipped : outcome.refusal;
    }
    for (const KeyWrite& write : std::exchange(writes_, {})) printer_.row(entry, outcome.committed, write);

    if (!v2_key_) v2_key_.emplace(keys_.key, reader_.begins_empty());
    if (entry.index != shown_ + 1 || skipped) v2_key_->forget();
    shown_ = entry.index;
    if (const auto write = v2_key_->apply(entry)) printer_.row(entry, outcome.committed, *write);
    if (skipped) v2_key_->forget();
    return out_.alive();
  }

  const WalSource source_;
  const KeySelector keys_;
  Output& out_;
  HistoryPrinter printer_;
  const ChangeVisitor visitor_;
  ChangeReader reader_;
  /// The writes of the current entry.
  std::vector<KeyWrite> writes_;
  std::optional<V2Key> v2_key_;
  /// The index of the last entry whose writes are printed.
  std::uint64_t shown_ = 0;
};

}  // namespace

base::Result<Ending> history(base::Env& env, std::span<const std::string> paths, base::BytesView key, const Style& style, const DumpHooks& hooks,
                             const Sink& out) {
  ETCDPP_ASSIGN(const std::vector<LogFiles> logs, find_logs(env, paths));
  Output output(out);
  Ending worst = Ending::kIntact;
  for (const LogFiles& log : logs) {
    LogWalker walker(env, log, hooks);
    ETCDPP_TRY(History(env, key, style, hooks, output).run(log, walker));
    write_verdict(log, walker, style, walker.frames(), output);
    worst = worse(worst, walker.ending());
  }
  output.flush();
  return worst;
}

}  // namespace etcdpp::inspect::log
