#include <algorithm>
#include <utility>

#include <etcdpp/inspect/log/changes.h>

#include "sources.h"

namespace etcdpp::ctl::undelete {
namespace {

/// Passes the changes of a WAL to a Past. Where a revision is unknown, its lower bound keeps the changes in order.
class WalChanges {
 public:
  explicit WalChanges(Past& past) : past_(past) {}

  void add(const inspect::log::Change& change) {
    if (change.in_database) return;
    const std::int64_t revision = std::max(newest, change.min_revision);
    // The bounds of an uncertain change hold only if it happened.
    if (change.uncertain.empty()) newest = revision;
    if (!change.range_end.empty()) {
      has_older_keys = true;
      return;
    }
    if (!past_.wish().concerns(change.key)) return;
    Deduction deduced{.creates = !change.existed, .exact_revision = change.revision() != 0};
    exact_revisions = exact_revisions && deduced.exact_revision;
    if (!change.executed) deduced.uncertain = change.uncertain;
    const std::int64_t wanted = past_.wish().revision;
    if (wanted > 0 && revision > wanted) return;
    if (wanted > 0 && change.max_revision > wanted)
      deduced.uncertain = "it is unknown whether a change came before or after that revision";

    if (change.deletion) {
      const bool has_value = past_.living().contains(change.key) || past_.deleted().contains(change.key);
      if (wanted > 0 && !deduced.uncertain.empty()) return past_.doubt(change.key, deduced.uncertain);
      if (has_value || change.existed) return past_.erase(change.key, revision, deduced.uncertain);
      has_older_keys = true;
    } else if (!change.value) {
      past_.doubt(change.key, "a later put kept a value that is unknown");
    } else {
      if (!change.lease && deduced.uncertain.empty()) deduced.uncertain = "its lease is unknown";
      past_.put({.key = change.key,
                 .create_revision = kUnknownRevision,
                 .mod_revision = revision,
                 .version = change.version,
                 .value = *change.value,
                 .lease = change.lease.value_or(0)},
                deduced);
    }
  }

  std::int64_t newest = 1;
  bool exact_revisions = true;
  bool has_older_keys = false;

 private:
  Past& past_;
};

}  // namespace

Source wal_source(const std::string& path, const Workplace& place) {
  return [path, place](Past& past) -> base::Result<Reading> {
    const Wish& wish = past.wish();
    const inspect::log::KeySelector keys{wish.for_namespace() ? wish.layout.prefix() : wish.key,
                                         wish.prefix || wish.for_namespace()};
    WalChanges changes(past);
    inspect::log::ChangeVisitor visitor;
    visitor.change = [&](const inspect::log::Change& change) {
      changes.add(change);
      return true;
    };
    visitor.gap = [&] {
      if (wish.revision == 0 || changes.newest <= wish.revision) past.doubt_all("later entries of the WAL are missing");
    };
    visitor.database = [&](inspect::database::Source& file) -> base::Result<> {
      ETCDPP_ASSIGN(const Span span, read_rows(file, past));
      changes.newest = span.newest;
      return {};
    };
    inspect::log::DumpHooks hooks;
    hooks.progress = [&](std::uint64_t done, std::uint64_t total) { place.progress.set(done, total); };
    place.progress.begin("reading the WAL", 0);
    inspect::log::WalSource files;
    files.parts.push_back({path});
    ETCDPP_ASSIGN(auto summary, inspect::log::read_changes(place.env, files, keys, hooks, visitor));
    if (changes.has_older_keys) {
      summary.notes.emplace_back(
          "Deleted keys that were last written before the WAL begins are not listed. Only an older snapshot or an "
          "archive has their values.");
    }
    if (!changes.exact_revisions && wish.for_namespace())
      summary.notes.emplace_back(
          "The WAL does not prove every revision, so the deletion may have begun at a later one.");
    return Reading{{.oldest = 0, .newest = summary.revision.value_or(changes.newest), .from_file = true},
                   std::move(summary.notes),
                   summary.last_index};
  };
}

}  // namespace etcdpp::ctl::undelete
