#include <etcdpp/inspect/log/changes.h>

#include <utility>

#include "log/changes/change_reader.h"
#include "log/history/history_printer.h"

namespace etcdpp::inspect::log {

base::Result<ChangeSummary> read_changes(base::Env& env, const WalSource& source, const KeySelector& keys,
                                         const DumpHooks& hooks, const ChangeVisitor& visitor) {
  ChangeReader reader(env, source, keys, hooks, visitor);
  for (const WalSource::Part& part : source.parts) {
    ETCDPP_ASSIGN(const std::vector<LogFiles> logs, find_logs(env, std::span(&part.path, 1)));
    LogWalker walker(env, logs.front(), hooks);
    ETCDPP_TRY(reader.read_part(part, logs.front(), walker));
  }
  return std::move(reader.summary());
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
    printer.row(entry, true, KeyWrite::of(change));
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
