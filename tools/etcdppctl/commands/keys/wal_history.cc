#include "wal_history.h"

#include <map>
#include <ostream>
#include <utility>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/rfc3339.h>
#include <etcdpp/inspect/log/log_map.h>
#include <etcdpp/kubernetes/changes.h>

#include "system/offline_failure.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

namespace database = inspect::database;

/// Prints changes as a table, as JSON or as YAML.
class WalChangePrinter {
 public:
  WalChangePrinter(database::Printer& printer, const Flags& flags, bool has_times)
      : printer_(printer),
        secrets_(flags.boolean("show-secrets") ? kubernetes::Secrets::kShown : kubernetes::Secrets::kStarred),
        with_keys_(flags.boolean("prefix")),
        has_times_(has_times) {}

  void print(const inspect::log::Change& change) {
    if (printer_.format() == database::Format::kYaml) return printer_.print_document(document_of(change));
    printer_.print(record_of(change));
  }

 private:
  static database::Field text_field(const char* name, std::string_view text) {
    return database::field_if(!text.empty(), name, database::Text{std::string(text)});
  }
  static database::Field data_field(const char* name, base::BytesView bytes) {
    return database::field_if(!bytes.empty(), name, database::Data{base::Bytes(bytes)});
  }
  static std::string not_before(const inspect::log::Change& change) {
    return change.time && change.time->not_before ? base::rfc3339(*change.time->not_before) : "";
  }

  database::Record record_of(const inspect::log::Change& change) const {
    const bool json = printer_.format() == database::Format::kJson;
    database::Record record;
    if (has_times_) record.push_back(text_field("time", change.time ? base::rfc3339(change.time->time) : ""));
    record.push_back(text_field("revision", change.revision() != 0 ? std::to_string(change.revision()) : ""));
    record.push_back(text_field("event", change.event()));
    if (with_keys_ || json) record.push_back(data_field("key", change.key));
    record.push_back(data_field("user", change.user));
    const auto lease = static_cast<std::uint64_t>(change.lease.value_or(0));
    record.push_back(database::field_if(lease != 0, "lease", database::Id{lease}));
    if (!json && change.value && secrets_ == kubernetes::Secrets::kStarred &&
        kubernetes::may_hold_secret(change.key, *change.value)) {
      record.push_back(text_field("value", "*** (--show-secrets shows it)"));
    } else {
      const base::Bytes value(change.value.value_or(base::BytesView()));
      record.push_back(database::field_if(change.value.has_value(), "value", database::Data{value}));
    }
    std::string note = cause_text(change.lease_end);
    if (json) {
      record.push_back(database::field_if(change.version != 0, "version", change.version));
      record.push_back({"index", change.index});
      record.push_back(text_field("request", change.request));
      record.push_back(data_field("range_end", change.range_end));
      record.push_back(text_field("not_before", not_before(change)));
      record.push_back(text_field("cause", note));
      record.push_back(text_field("uncertain", change.uncertain));
      return record;
    }
    if (!change.range_end.empty()) note = "range up to " + base::Bytes(change.range_end);
    if (!change.uncertain.empty())
      note += (note.empty() ? "uncertain: " : "; uncertain: ") + std::string(change.uncertain);
    record.push_back(text_field("note", note));
    return record;
  }

  kubernetes::Node document_of(const inspect::log::Change& change) {
    kubernetes::Node document;
    const auto add = [&document](const char* name, std::string_view text) {
      if (!text.empty()) document.add(name, base::printable(text));
    };
    if (change.time) add("time", base::rfc3339(change.time->time));
    add("notBefore", not_before(change));
    if (change.revision() != 0) document.add("revision", change.revision());
    add("event", change.event());
    if (with_keys_) add("key", change.key);
    add("rangeEnd", change.range_end);
    add("user", change.user);
    add("cause", cause_text(change.lease_end));
    add("uncertain", change.uncertain);
    const base::Bytes key(change.key);
    if (change.value) values_.try_emplace(key, key, secrets_).first->second.put(*change.value, document);
    // No change is shown as a difference from a value that the key may never have had.
    if (!change.value || !change.uncertain.empty()) values_.erase(key);
    return document;
  }

  database::Printer& printer_;
  const kubernetes::Secrets secrets_;
  const bool with_keys_;
  const bool has_times_;
  std::map<base::Bytes, kubernetes::ValueHistory> values_;
};

}  // namespace

Outcome<> show_wal_history(Session& session, database::Printer& printer, const std::string& place,
                           const history::FetchOptions& options) {
  const base::SystemClock clock;
  base::ProgressBar progress(clock, base::ProgressBar::standard_error());
  base::Result<history::ArchivedWal> opened = history::ArchivedWal();
  if (history::is_archive(place)) {
    opened = history::fetch_wal(place, options, progress);
    if (!opened) return failed_offline(opened.error());
  } else if (inspect::log::LogMap::exists(base::posix_env(), place)) {
    opened->source.parts.push_back({place});
  } else {
    return fail(kError, go_quote(place) + " has neither an archive nor a WAL; for a snapshot, use --data-dir");
  }

  const inspect::log::KeySelector keys{session.arguments().front(), session.flags.boolean("prefix")};
  WalChangePrinter changes(printer, session.flags, opened->source.times.has_value());
  bool found = false;
  const auto print = [&](const inspect::log::Change& change) {
    if (!std::exchange(found, true)) progress.clear();
    changes.print(change);
    return !printer.out().closed();
  };
  progress.begin("reading the WAL", 0);
  inspect::log::DumpHooks hooks;
  hooks.progress = [&](std::uint64_t done, std::uint64_t total) {
    if (!found) progress.set(done, total);
  };
  const auto summary = inspect::log::read_changes(base::posix_env(), opened->source, keys, hooks, {print});
  progress.clear();
  printer.end_table();
  printer.out().flush();
  if (!summary) return failed_offline(summary.error());
  for (const std::string& note : summary->notes) session.io.err << readable_message(note) << '\n';
  if (found) return {};
  return fail(kError, readable_message(place) + " has no change of " +
                          (keys.prefix ? "keys that begin with " : "the key ") + go_quote(keys.key) +
                          (options.range.is_set() ? " at that time" : ""));
}

}  // namespace etcdpp::ctl
