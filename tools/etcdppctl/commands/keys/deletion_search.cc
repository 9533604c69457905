#include "deletion_search.h"

#include <algorithm>
#include <functional>
#include <ranges>
#include <tuple>
#include <utility>

#include <etcdpp/history/archived_wal.h>
#include <etcdpp/inspect/log/log_map.h>
#include <etcdpp/recovery/errc.h>
#include <etcdpp/state/cluster_version.h>

#include "session/session.h"
#include "system/offline_failure.h"
#include "system/scratch_directory.h"
#include "undelete/rounds.h"

namespace etcdpp::ctl::undelete {
namespace {

/// 2 for a certain value, 1 for an uncertain one, and 0 for none.
int certainty_of(const Life& life) {
  return !life.version ? 0 : life.uncertain_value.empty() && life.uncertain_deletion.empty() ? 2 : 1;
}

bool lacks_nothing(const Choice& choice) {
  return choice.unnamed.empty() &&
         std::ranges::all_of(choice.wanted, [](const auto& each) { return certainty_of(each.second) == 2; });
}

void distrust(Evidence& evidence, const std::string& why) {
  evidence.is_reliable = false;
  if (!evidence.choice) return;
  for (auto& each : evidence.choice->wanted) each.second.uncertain_value = why;
  evidence.choice->unnamed = why;
  evidence.choice->unnamed_at = kEndOfTime;
}

/// Whether the source is sound and has seen the end of the deletion, so that it can only lack an earlier part.
bool has_seen_it(const Evidence& evidence) {
  return evidence.choice && !evidence.choice->after_source && evidence.choice->unnamed_at != kEndOfTime;
}

auto rank_of(const Evidence& evidence) {
  return std::tuple(evidence.choice.has_value(), evidence.choice && evidence.is_reliable, has_seen_it(evidence),
                    has_seen_it(evidence) && lacks_nothing(*evidence.choice));
}

/// Adds to `best` what a source of the same or a lower rank knows.
void complete(Evidence& best, Evidence other, const Wish& wish) {
  Choice &choice = *best.choice, &more = *other.choice;
  const bool is_current = has_seen_it(other);
  const bool has_hidden_part = is_current && best.may_begin_earlier(wish);
  const bool lacks_names = !choice.unnamed.empty();
  // A compaction may keep the deletions of its own revision.
  const bool names_compacted =
      std::ranges::any_of(choice.wanted, [&](const auto& each) { return each.second.ended == best.compacted; });
  const bool hides_names = has_hidden_part && more.unnamed_at <= best.compacted - (names_compacted ? 1 : 0);
  bool is_used = false;
  for (auto& [key, life] : more.wanted) {
    const auto known = choice.wanted.find(key);
    const bool is_new = known == choice.wanted.end();
    const bool belongs = lacks_names || (has_hidden_part && life.ended <= best.compacted);
    const bool is_better =
        !is_new && certainty_of(life) > certainty_of(known->second) && (is_current || !known->second.version);
    if (is_new ? !belongs : !is_better) continue;
    if (is_current && life.ended != 0) choice.deletion.first = std::min(choice.deletion.first, life.ended);
    choice.deletion.only_leased = choice.deletion.only_leased && life.version && life.version->lease != 0;
    choice.wanted.insert_or_assign(key, std::move(life));
    is_used = true;
  }
  if (!lacks_names && (is_current ? hides_names : is_used))
    std::tie(choice.unnamed_at, choice.unnamed) = std::tie(more.unnamed_at, more.unnamed);
  for (std::string& remark : more.remarks)
    if (is_used && std::ranges::count(choice.remarks, remark) == 0) choice.remarks.push_back(std::move(remark));
  if (is_current && other.compacted < best.compacted) {
    if (has_hidden_part) choice.deletion.after = more.deletion.after;
    best.compacted = other.compacted;
    if (choice.earlier.only_leased && more.earlier.first != 0) choice.earlier = more.earlier;
  }
}

/// Turns times into the revisions of the wish. The first state of an archive has no times of its own.
base::Result<> choose_revisions(PastSources& places, const inspect::log::TimeRange& range, std::int64_t now,
                                const std::string& scratch, Wish& wish) {
  const auto last_revision_until = [&](std::int64_t time) -> base::Result<std::int64_t> {
    ETCDPP_ASSIGN(const auto times,
                  history::fetch_revision_times(places.reader, *places.timeline, {time, time}, scratch));
    return std::max<std::int64_t>(1, static_cast<std::int64_t>(times.indices({.until = time}).to));
  };
  if (range.since) {
    ETCDPP_ASSIGN(wish.after, last_revision_until(*range.since - 1));
    if (const auto starts = places.timeline->coverage().starting_points(); !starts.empty())
      wish.after = std::max(wish.after, starts.front().revision);
  }
  if (range.until && *range.until < now) {
    ETCDPP_ASSIGN(wish.until, last_revision_until(*range.until));
  }
  return {};
}

std::optional<std::int64_t> time_of(std::int64_t revision, PastSources& places, const std::string& scratch) {
  const std::vector<archive::Item>& items = places.timeline->items;
  const auto chunk = std::ranges::find_if(
      items, [revision](const archive::Item& item) { return item.is_chunk() && item.end.revision >= revision; });
  const std::vector<wal::Moment> starts = places.timeline->coverage().starting_points();
  if (chunk == items.end() || (!starts.empty() && revision <= starts.front().revision)) return std::nullopt;
  const std::int64_t end = chunk->end.wall_milliseconds;
  const auto times = history::fetch_revision_times(places.reader, *places.timeline, {end, end}, scratch);
  const auto bounds = times ? times->at(static_cast<std::uint64_t>(revision)) : std::nullopt;
  return bounds ? std::optional(bounds->time) : std::nullopt;
}

}  // namespace

bool Evidence::may_begin_earlier(const Wish& wish) const {
  const bool can_have_parts = wish.prefix || wish.all || wish.after > 0 || wish.for_namespace();
  return choice && wish.revision == 0 && can_have_parts && choice->deletion.after < compacted;
}

base::Result<> DeletionSearch::read(const Source& source) {
  Past past(wish_);
  ETCDPP_ASSIGN(const Reading reading, source(past));
  ETCDPP_ASSIGN(const Present present, target_.look_up(keys_for_choice(past, reading.span)));
  Evidence found{choose(past, reading.span, present), reading.span.oldest, reading.last_entry};
  found.is_from_file = reading.span.from_file && !(found.choice && found.choice->after_source);
  if (found.choice && found.choice->after_source && reading.unreliable.empty())
    ETCDPP_TRY(continue_in_cluster(past, reading.span, *found.choice));
  if (!reading.unreliable.empty()) distrust(found, readable_message(reading.unreliable));
  for (const std::string& doubt : reading.doubts) {
    if (found.choice) found.choice->remarks.push_back(readable_message(doubt));
    if (!found.choice) found.choice.error() += "\n" + readable_message(doubt);
  }
  add(std::move(found));
  return {};
}

// The cluster has lost keys since the source ended. If it still has that revision, its history tells the rest.
base::Result<> DeletionSearch::continue_in_cluster(Past& past, const Span& span, Choice& choice) {
  std::vector<base::Bytes> keys;
  for (const base::Bytes& key : choice.wanted | std::views::keys)
    if (const auto living = past.living().find(key); living != past.living().end() && living->second.version &&
                                                     living->second.uncertain_value.empty() && wish_.names(key))
      keys.push_back(key);
  const auto then = target_.look_up(keys, span.newest);
  if (!then && then.error().code != client::StatusCode::kOutOfRange) return then.error();
  const auto is_as_in_source = [&](const auto& each) {
    const Life& life = past.living().at(each.first);
    const bool is_same_life = life.created == kUnknownRevision || life.created == each.second.created;
    return is_same_life && (life.terminating || life.version->revision == each.second.modified);
  };
  if (then && !keys.empty() && then->size() == keys.size() && std::ranges::all_of(*then, is_as_in_source)) {
    ETCDPP_ASSIGN(const Reading rest, cluster_source(client_, how_, progress_, span.newest)(past));
    if (auto later = choose(past, {span.oldest, rest.span.newest}, {})) {
      choice = *std::move(later);
      return {};
    }
  }
  const std::string end = std::to_string(span.newest);
  // A cluster that never had these keys gets a copy of them, and has nothing newer to miss.
  const bool never_had_them = then ? !keys.empty() && then->empty() : then.error().context.contains("future revision");
  ETCDPP_ASSIGN(const bool is_proved,
                never_had_them || then ? base::Result<bool>(never_had_them) : only_deletion_follows(span.newest));
  choice.remarks.push_back("The source ends at revision " + end + ", before the deletion. The values are those of " +
                           (is_proved ? "that revision." : "that revision, and --rev " + end + " restores them."));
  if (is_proved) return {};
  for (auto& each : choice.wanted) each.second.uncertain_value = "it may have changed after the source ends";
  choice.unnamed = "the source lacks what was created or changed after revision " + end;
  choice.unnamed_at = kEndOfTime;
  return {};
}

// Whether the cluster shows that no key of the wish changed after `revision`, except at the very next one. A key that
// is gone was then deleted there, and one revision cannot both write and delete a key.
base::Result<bool> DeletionSearch::only_deletion_follows(std::int64_t revision) {
  ETCDPP_ASSIGN(const auto status, client_.status({}, how_));
  Past since(wish_);
  ETCDPP_ASSIGN(const Reading reading, cluster_source(client_, how_, progress_)(since));
  // After a compaction to revision N, etcd 3.5 and older may not report the deletions that were made at N.
  const bool shows_compact_revision = server::Version::parse(status.version()) > server::kEtcd35;
  const std::int64_t last_hidden = reading.span.oldest - (shows_compact_revision ? 1 : 0);
  return last_hidden <= revision + 1 && since.living().empty() && since.last_deletion().last <= revision + 1;
}

void DeletionSearch::add(Evidence other) {
  if (!best_) {
    best_ = std::move(other);
    return;
  }
  // A running member goes on while its files are read.
  if (end_of_files_ != 0) other.last_entry = std::min(other.last_entry, end_of_files_);
  // Any key may have changed between the end of one source and the end of the other.
  const std::uint64_t last_entry = std::max(best_->last_entry, other.last_entry);
  for (Evidence* each : {&*best_, &other}) {
    if (each->last_entry != 0 && each->last_entry < last_entry && wish_.revision == 0) distrust(*each, kEntriesMissing);
    each->last_entry = last_entry;
  }
  if (rank_of(other) > rank_of(*best_)) std::swap(other, *best_);
  if (!best_->choice && other.compacted < best_->compacted) {
    best_->choice.error() += "\nAn older source: " + other.choice.error();
    best_->compacted = other.compacted;
  }
  if (other.choice) complete(*best_, std::move(other), wish_);
}

bool DeletionSearch::is_done(bool is_cheap) const {
  if (!best_ || !best_->choice || !best_->is_reliable) return false;
  const Choice& choice = *best_->choice;
  // Older sources cannot make up for one that ends too early.
  if (!choice.after_source && (!lacks_nothing(choice) || best_->may_begin_earlier(wish_))) return false;
  const bool has_last_deletion = wish_.revision == 0 && !wish_.for_namespace() && !wish_.all && wish_.after == 0;
  const bool wants_earlier =
      choice.deletion.only_leased ? choice.earlier.only_leased : is_cheap && choice.earlier.first == 0;
  return !(has_last_deletion && wants_earlier && best_->compacted > 0);
}

Outcome<Evidence> DeletionSearch::result(const base::Result<>& tried) {
  // A source that fails is no reason to give up a deletion that another one has shown.
  if (!tried && !(best_ && has_seen_it(*best_)))
    return client::is_status(tried.error()) ? failed(tried.error()) : failed_offline(tried.error());
  if (!best_->choice) return fail(kError, best_->choice.error());
  if (!tried)
    best_->choice->remarks.push_back("Older sources were not read: " + readable_message(tried.error().details()) + ".");
  return *std::move(best_);
}

Outcome<Evidence> DeletionSearch::in_cluster() {
  return result(read(cluster_source(client_, how_, progress_)));
}

// Reads the WALs that no database precedes. `tried` is the result of the other sources, and is returned if none is
// read.
base::Result<> DeletionSearch::read_remaining_wals(PastSources& places, base::Result<> tried, const Workplace& place) {
  const auto has_wal = [&](const std::string& path) { return inspect::log::LogMap::exists(place.env, path); };
  const bool is_only_source = places.timeline == nullptr && places.older.empty() && places.files.size() == 1;
  if (!tried && tried.error().code != recovery::Errc::kUnreachable &&
      !(is_only_source && tried.error().code == std::errc::device_or_resource_busy))
    return tried;
  if (is_done(places.timeline == nullptr)) return tried;
  std::vector<std::string> paths = places.files;
  std::erase_if(paths, std::not_fn(has_wal));
  if (paths.empty() && places.timeline != nullptr && places.reader.faults().empty()) {
    const archive::Coverage coverage = places.timeline->coverage();
    if (const auto newest = coverage.newest(); newest && !coverage.reaches(newest->index)) {
      ETCDPP_ASSIGN(const auto parts,
                    places.reader.fetch(*places.timeline, {newest->index, newest->index}, place.scratch));
      if (!parts.empty() && places.reader.faults().empty()) paths.push_back(parts.back());
    }
  }
  for (const std::string& path : paths) {
    const base::Result<> done = read(wal_source(path, place));
    if (!done) return best_ && best_->choice ? tried : done;
    tried = {};
  }
  return tried;
}

Outcome<Evidence> DeletionSearch::in_files(const Flags& flags, const inspect::log::TimeRange& range,
                                           const base::Clock& clock) {
  base::Env& env = base::posix_env();
  const auto directory = ScratchDirectory::in_tmpdir("undeleting", flags.list("from"));
  if (!directory) return failed_offline(directory.error());
  const std::string scratch = (*directory)->path();
  auto places = PastSources::open(flags.list("from"), flags, progress_);
  if (!places) return failed_offline(places.error());
  if (auto chosen = places->choose_timeline(wanted_timeline(flags)); !chosen) return std::unexpected(chosen.error());
  if (range.is_set() && places->timeline == nullptr) return fail(kBadArgs, kNeedsTimes);
  auto tried = [&]() -> base::Result<> {
    if (range.is_set()) ETCDPP_TRY(choose_revisions(*places, range, clock.wall_milliseconds(), scratch, wish_));
    ETCDPP_TRY(places->unpack_snapshots(scratch, progress_));
    base::Result<> in_use;
    for (const Round& round : rounds_for(*places, wish_)) {
      ETCDPP_ASSIGN(const auto work, base::TemporaryDirectory::create(env, scratch + "/round", ""));
      ETCDPP_ASSIGN(const auto sources, sources_of(round, *places, wish_, {env, clock, work.path(), progress_}));
      for (const Source& source : sources) {
        // The WAL of a running member can be read, although its database cannot.
        if (base::Result<> done = read(source); !done) {
          if (done.error().code != std::errc::device_or_resource_busy) return done;
          in_use = std::move(done);
        }
        if (best_ && end_of_files_ == 0) end_of_files_ = best_->last_entry;
        if (is_done(places->timeline == nullptr)) return {};
      }
    }
    return best_ && best_->choice ? base::Result<>() : in_use;
  }();
  tried = read_remaining_wals(*places, tried, {env, clock, scratch, progress_});
  auto found = result(tried ? tried : base::Error(tried.error().code, places->about_objects(tried.error().details())));
  if (found && places->timeline != nullptr && wish_.revision == 0 && !found->choice->after_source)
    found->time = time_of(found->choice->deletion.last, *places, scratch);
  return found;
}

}  // namespace etcdpp::ctl::undelete
