#include <algorithm>
#include <bit>
#include <iterator>
#include <memory>
#include <ranges>
#include <tuple>
#include <utility>

#include <etcdpp/inspect/database/files.h>
#include <etcdpp/inspect/database/source.h>
#include <etcdpp/inspect/log_rest.h>
#include <etcdpp/mvcc/commit_observer.h>
#include <etcdpp/mvcc/compaction.h>
#include <etcdpp/mvcc/revision.h>
#include <etcdpp/recovery/entries.h>
#include <etcdpp/recovery/errc.h>
#include <etcdpp/recovery/history.h>
#include <etcdpp/recovery/lineage.h>
#include <etcdpp/recovery/past_state.h>
#include <etcdpp/recovery/ways.h>
#include <etcdpp/state/replay/replay.h>

#include "sources.h"

namespace etcdpp::ctl::undelete {
namespace {

namespace database = inspect::database;

/// Passes on the changes that the entries of a log make.
class ReplayedChanges final : public mvcc::CommitObserver {
 public:
  explicit ReplayedChanges(Past& past) : past_(past) {}

  void on_change(const mvcc::Change& change) override {
    if (change.tombstone) return past_.erase(change.key, change.revision.main);
    if (const auto kv = mvcc::decode_key_value(change.key_value)) past_.put(*kv);
  }
  void on_end(std::int64_t /*main*/) override {}

 private:
  Past& past_;
};

/// Reads a database that is sound.
base::Result<Span> read_file_rows(const std::string& path, const Workplace& place, Past& past) {
  ETCDPP_ASSIGN(const auto file, database::open_source(place.env, path));
  file->show(place.progress, "reading " + base::printable(path));
  return read_rows(*file, past);
}

/// Reads a database in any state.
base::Result<Reading> read_database(const std::string& path, const Workplace& place, Past& past) {
  const auto state = database::state_of_file(place.env, path, place.progress);
  if (state && state->in_use)
    return base::Error(std::make_error_code(std::errc::device_or_resource_busy),
                       "a member writes to " + path + "; name a copy of it, or a snapshot");
  Reading reading;
  std::string sound = path;
  if (!state || !state->damage.empty()) {
    sound = place.scratch + "/salvaged.db";
    if (place.env.exists(sound)) ETCDPP_TRY(place.env.remove(sound));
    ETCDPP_TRY(database::salvage_file(place.env, path, sound, false, place.progress));
    reading.doubts.push_back(path + " is damaged (" + (state ? state->damage : state.error().message()) +
                             "). Keys may be missing or have older values, and keys that were deleted long ago may "
                             "be among these.");
  }
  if (const auto rest = database::find_log_rest(place.env, path); rest && !rest->shortfall().empty())
    reading.doubts.push_back("The last writes may be missing: " + rest->shortfall() + ".");
  ETCDPP_ASSIGN(reading.span, read_file_rows(sound, place, past));
  return reading;
}

/// Reads the database with which a way begins, and what the entries after it change.
base::Result<Span> read_way(const recovery::History& history, const recovery::Way& way, const Workplace& place,
                            Past& past) {
  const std::string path =
      way.database ? history.members[way.database->member].databases[way.database->database].path : "";
  Span span{.oldest = 0, .newest = 1, .from_file = true};
  if (way.database) {
    ETCDPP_ASSIGN(span, read_file_rows(path, place, past));
  }
  const auto is_far_enough = [&] { return past.wish().revision > 0 && span.newest >= past.wish().revision; };
  if (way.parts.empty() || is_far_enough()) return span;

  const std::string directory = place.scratch + "/way", copy = way.database ? directory + ".db" : "";
  ETCDPP_TRY(place.env.remove_tree(directory));
  if (way.database) ETCDPP_TRY(database::export_file(place.env, path, copy, false, place.progress));
  ReplayedChanges changes(past);
  ETCDPP_ASSIGN(const auto replay, server::Replay::open({place.env, place.clock, directory, copy, &changes}));
  if (way.database) ETCDPP_TRY(place.env.remove(copy));
  place.progress.begin("applying entries", 0);
  const auto apply = [&](const raft::Entry& entry) -> base::Result<> {
    ETCDPP_TRY(replay->apply(entry));
    span.newest = replay->revision();
    return is_far_enough() ? base::Result<>(database::enough()) : base::Result<>();
  };
  for (const recovery::LogPart& part : way.parts) {
    const auto read =
        recovery::visit_entries(place.env, *history.members[part.member].log, part, place.progress, apply);
    if (is_far_enough()) break;
    if (!read) return read.error();
  }
  return span;
}

/// Orders the ways: those that end last come first, and among them the shortest, unless everything is wanted. Of ways
/// with the same end, each one skips twice as many as the one before, so that a long archive is not read again and
/// again.
std::vector<recovery::Way> ways_to_try(std::vector<recovery::Way> ways, const Wish& wish) {
  std::ranges::stable_sort(ways, std::ranges::greater(),
                           [](const recovery::Way& way) { return std::tuple(way.end(), way.begin.index); });
  std::vector<recovery::Way> chosen;
  std::size_t with_this_end = 0;
  for (std::size_t i = 0; i < ways.size(); ++i) {
    const bool is_longest = i + 1 == ways.size() || ways[i + 1].end() != ways[i].end();
    if (is_longest || (!wish.all && std::has_single_bit(++with_this_end))) chosen.push_back(ways[i]);
    if (is_longest) with_this_end = 0;
  }
  return chosen;
}

/// The last entry that a member with a WAL knew to be committed. A snapshot alone does not promise the entries before
/// it.
raft::Index last_committed(const std::vector<recovery::MemberFiles>& members) {
  raft::Index last = 0;
  for (const recovery::MemberFiles& files : members) {
    if (!files.log) continue;
    last = std::max(last, files.log->commit);
    if (const auto* database = files.newest_database()) last = std::max(last, database->state.consistent_index);
  }
  return last;
}

base::Result<std::vector<Source>> way_sources(const std::vector<std::string>& paths, const Wish& wish,
                                              const Workplace& place) {
  ETCDPP_ASSIGN(recovery::History read,
                recovery::read_history(place.env, paths, {}, recovery::ReadOf::kAll, place.scratch, place.progress));
  const auto history = std::make_shared<const recovery::History>(std::move(read));
  recovery::PastStates states(place.env, place.clock, *history, place.scratch, place.progress);
  ETCDPP_ASSIGN(std::vector<std::string> doubts, states.check_snapshots());
  for (std::string& doubt : recovery::doubts_about_history(history->members)) doubts.push_back(std::move(doubt));
  std::ranges::move(recovery::doubts_about_last_writes(place.env, history->members), std::back_inserter(doubts));
  for (const recovery::MemberFiles& files : history->members) {
    if (files.log && !files.log->damage.empty())
      doubts.push_back("The WAL in " + files.directory + " is damaged, so writes may be missing: " + files.log->damage +
                       ".");
  }
  std::vector<Source> sources;
  for (recovery::Way& way : ways_to_try(recovery::find_ways(history->members), wish)) {
    sources.emplace_back([history, way = std::move(way), place, doubts](Past& past) -> base::Result<Reading> {
      ETCDPP_ASSIGN(const Span span, read_way(*history, way, place, past));
      const raft::Index last = last_committed(history->members);
      if (past.wish().revision == 0 && way.end() < last) past.doubt_all("later entries of the WAL are missing");
      return Reading{span, doubts, last};
    });
  }
  return sources;
}

}  // namespace

base::Result<Span> read_rows(database::Source& file, Past& past) {
  Span span{.oldest = 0, .newest = 1, .from_file = true};
  ETCDPP_TRY(file.scan(database::Bucket::kMeta, [&](const database::Row& row) -> base::Result<> {
    const bool is_mark = row.key == mvcc::kScheduledCompactRevKey || row.key == mvcc::kFinishedCompactRevKey;
    if (const auto mark = mvcc::decode_row_key(row.value); is_mark && mark)
      span.oldest = std::max(span.oldest, mark->revision.main);
    return {};
  }));
  span.newest = std::max(span.newest, span.oldest);
  ETCDPP_TRY(file.scan(database::Bucket::kKey, [&](const database::Row& row) -> base::Result<> {
    const auto at = mvcc::decode_row_key(row.key);
    const auto kv = mvcc::decode_key_value(row.value);
    if (!row.intact || !at || !kv)
      return base::Error(std::make_error_code(std::errc::io_error), file.path() + " has changed while it was read");
    span.newest = std::max(span.newest, at->revision.main);
    // `snapshot restore --bump-revision` writes a row without a key.
    if (kv->key.empty()) return {};
    if (at->tombstone) past.erase(kv->key, at->revision.main);
    if (!at->tombstone) past.put(*kv);
    return {};
  }));
  return span;
}

base::Result<std::vector<Source>> file_sources(const std::vector<std::string>& paths, const Wish& wish,
                                               const Workplace& place) {
  for (const std::string& path : paths)
    if (!place.env.exists(path)) return base::Error(recovery::Errc::kNoData, path + " does not exist");
  base::Result<std::vector<Source>> sources = std::vector<Source>();
  if (paths.size() > 1 || place.env.list(paths.front())) sources = way_sources(paths, wish, place);
  if (!sources && sources.error().code != recovery::Errc::kNoData) return sources;

  // No way begins with a damaged database, but it may be the only one that has the keys.
  std::vector<Source> all = sources.value_or(std::vector<Source>());
  for (const std::string& path : paths) {
    if (const auto file = database::find_database(place.env, path))
      all.emplace_back([name = *file, place](Past& past) { return read_database(name, place, past); });
  }
  if (!all.empty()) return all;
  if (!sources) return sources;
  return base::Error(recovery::Errc::kUnreachable,
                     "the WAL does not begin with the first entry, and no database comes before it; name an older "
                     "snapshot or an archive as well");
}

}  // namespace etcdpp::ctl::undelete
