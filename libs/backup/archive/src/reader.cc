#include <etcdpp/archive/reader.h>

#include <algorithm>
#include <mutex>
#include <set>
#include <tuple>

#include <etcdpp/archive/suspects.h>
#include <etcdpp/base/assert.h>
#include <etcdpp/base/worker.h>
#include <etcdpp/objects/errc.h>
#include <etcdpp/packing/errc.h>
#include <etcdpp/packing/file_sink.h>

#include "chunk.h"
#include "fetcher.h"

namespace etcdpp::archive {
namespace {

/// The member id in a WAL that is assembled from the chunks of all members.
constexpr std::uint64_t kNoMember = 1;
constexpr unsigned kParallelChunks = 8;
/// After so many refusals in a row, the cause is the credentials rather than the objects.
constexpr unsigned kMaxRefusals = 64;

/// A snapshot file names its members, but not its cluster. If the archive has no base snapshot to compare it with, the
/// joined WAL must name a real member, or the two would seem to belong to different clusters.
std::uint64_t owner_of_joined_wal(const Catalog& catalog) {
  const bool only_chunks = !catalog.items.empty() && std::ranges::all_of(catalog.items, &Item::is_chunk);
  return only_chunks ? catalog.items.back().member_id : kNoMember;
}

/// Chooses the WAL chunks from the entry after `start.previous_index` up to `last_index` or the first gap. Where there
/// is a choice, it avoids the members of `rejected`, because their other objects often fail for the same reason.
std::vector<FetchJob> plan_chunks(const Catalog& catalog, FetchJob start, std::uint64_t last_index,
                                  const std::vector<Item>& rejected) {
  std::set<std::tuple<std::size_t, std::uint64_t, KeyId>> suspects;
  for (const Item& item : rejected) suspects.emplace(item.store, item.member_id, key_of(item));
  const auto rank = [&suspects](const Item* item) {
    return std::tuple(!suspects.contains({item->store, item->member_id, key_of(*item)}), item->end.index, item);
  };
  std::vector<const Item*> chunks, candidates;
  for (const Item& item : catalog.items)
    if (item.is_chunk() && item.end.index > start.previous_index && item.after < last_index) chunks.push_back(&item);
  std::ranges::sort(chunks, {}, &Item::after);

  std::vector<FetchJob> jobs;
  for (auto next = chunks.begin(); start.previous_index < last_index;) {
    for (; next != chunks.end() && (*next)->after <= start.previous_index; ++next) candidates.push_back(*next);
    std::erase_if(candidates, [&start](const Item* item) { return !item->continues(start.previous_index); });
    if (candidates.empty()) break;
    start.item = *std::ranges::max(candidates, {}, rank);
    jobs.push_back(start);
    start.previous_index = start.item.end.index;
    start.previous_request = start.item.request;
  }
  return jobs;
}

}  // namespace

/// The downloads of one call of the Reader.
class Reader::Transfer {
 public:
  Transfer(Reader& reader, Catalog& catalog, const std::string& scratch)
      : reader_(reader),
        catalog_(catalog),
        chunks_(fetcher_options(scratch + "/chunk-", kParallelChunks)),
        snapshots_(fetcher_options(scratch + "/base-snapshot-", 1)) {}

  /// Downloads objects that do not depend on each other. Base snapshots are large, so they take turns.
  base::Result<> fetch_each(const std::vector<Item>& items, const Fetcher::Consumer& consume) {
    std::vector<FetchJob> chunks, snapshots;
    for (const Item& item : items)
      (item.is_chunk() ? chunks : snapshots).push_back({.item = item, .always_hash = true});
    ETCDPP_TRY(snapshots_.run(snapshots, consume));
    return chunks_.run(chunks, consume);
  }

  /// Fills `directory` with the newest usable base snapshot and the WAL after it. Returns the last index reached.
  base::Result<std::uint64_t> fetch_snapshot_and_wal(Span span, const std::string& directory) {
    for (bool first_choice = true; const auto snapshot = catalog_.snapshot_for(span.from); first_choice = false) {
      const Span rest{snapshot->end.index, span.to};
      begin_progress(rest, snapshot->stored_bytes);
      FetchedObject fetched;
      base::Worker worker("fetch-snapshot");
      worker.start([&] { fetched = snapshots_.fetch({*snapshot}); });
      // The first choice is nearly always usable, so its WAL is fetched at the same time.
      const auto reached = first_choice ? fetch_wal(rest, directory) : base::Result<std::uint64_t>(rest.from);
      if (!reached) snapshots_.cancel();
      worker.wait();
      if (!reached) return reached.error();
      ETCDPP_ASSIGN(const bool usable, accept(*snapshot, fetched));
      if (usable) {
        const std::string path = directory + "/" + wal::archived_database_name(rest.from);
        ETCDPP_TRY(reader_.env_.rename(fetched.path, path));
        reader_.origins_.emplace(reader_.origins_.begin(), path, address_of(*snapshot));
        return first_choice ? reached : fetch_wal(rest, directory);
      }
      if (*reached != rest.from) ETCDPP_TRY(reader_.env_.remove(segment_path(directory, rest.from)));
    }
    begin_progress({0, span.to}, 0);
    return fetch_wal({0, span.to}, directory);
  }

  /// Joins the chunks of a span into one WAL segment, up to the first gap. Returns the last index reached.
  base::Result<std::uint64_t> fetch_wal(Span span, const std::string& directory) {
    base::Env& env = reader_.env_;
    ETCDPP_ASSIGN(const auto file, env.open(segment_path(directory, span.from), base::OpenMode::kCreateNew));
    packing::FileSink sink(*file);
    ChunkWriter segment(sink, {owner_of_joined_wal(catalog_), catalog_.timeline.cluster_id}, {});
    FetchJob next{.item = {}, .previous_index = span.from};
    const auto add_entry = [&](const EntryHead& head, base::BytesView entry) {
      return head.index > next.previous_index ? segment.add(entry) : base::Result<>();
    };
    const auto append = [&](const Item& chunk, const FetchedObject& fetched) -> base::Result<bool> {
      ETCDPP_ASSERT(chunk.continues(next.previous_index), "WAL chunks arrive out of order");
      ETCDPP_ASSIGN(const bool usable, accept(chunk, fetched));
      if (!usable) return false;
      ETCDPP_ASSIGN(auto plain, env.open(fetched.path, base::OpenMode::kReadOnly));
      ETCDPP_TRY(read_chunk(std::move(plain), chunk, add_entry));
      next.previous_index = chunk.end.index;
      next.previous_request = chunk.request;
      return true;
    };
    while (next.previous_index < span.to) {
      const std::vector<FetchJob> jobs = plan_chunks(catalog_, next, span.to, reader_.rejected_);
      if (jobs.empty() && !find_merged_chunk(next.previous_index)) break;
      ETCDPP_TRY(chunks_.run(jobs, append));
    }
    ETCDPP_TRY(next.previous_index == span.from ? env.remove(segment_path(directory, span.from)) : segment.finish());
    return next.previous_index;
  }

  /// Returns whether the object can be used. If not, it leaves the catalog. Fails if no other copy can help.
  base::Result<bool> accept(const Item& item, const FetchedObject& fetched) {
    if (fetched.status) {
      refusals_ = 0;
      return true;
    }
    const base::Error& error = fetched.status.error();
    if (fetched.failed_locally) return error;
    // While encryption is turned on or off member by member, the archive has both kinds of objects.
    const auto may_replace = [&item](const Item& other) {
      return !other.encrypted && other.end.index >= item.end.index;
    };
    if (error.code == packing::Errc::kNoIdentity && reader_.identities_.empty() &&
        std::ranges::none_of(catalog_.items, may_replace))
      return base::Error(error.code, address_of(item) + "; name the file with the secret key in --identity");
    const bool missing = error.code == objects::Errc::kNotFound;
    if (missing) changed_stores_.insert(item.store);
    const bool refused = error.code == objects::Errc::kRefused || error.code == objects::Errc::kBadSettings;
    if (error.code == objects::Errc::kOutage || (refused && ++refusals_ == kMaxRefusals)) {
      const auto in_same_store = [&item](const Item& other) { return other.store == item.store; };
      if (std::ranges::all_of(catalog_.items, in_same_store)) return error;
      std::erase_if(catalog_.items, in_same_store);
      refusals_ = 0;
    }
    // Only the first few faults are shown, and that of a base snapshot matters most.
    reader_.faults_.insert(item.is_chunk() ? reader_.faults_.end() : reader_.faults_.begin(),
                           address_of(item) + (missing ? " is missing." : " cannot be used: " + error.message() + "."));
    reader_.rejected_.push_back(item);
    std::erase(catalog_.items, item);
    return false;
  }

 private:
  static std::string segment_path(const std::string& directory, std::uint64_t after) {
    return directory + "/" + wal::segment_name(after == 0 ? wal::SegmentId{} : wal::SegmentId{1, after + 1});
  }

  Fetcher::Options fetcher_options(const std::string& path_prefix, unsigned threads) {
    const auto progress = [this](std::uint64_t bytes) {
      const std::lock_guard lock(progress_mutex_);
      reader_.progress_.add(bytes);
    };
    return {reader_.env_, reader_.identities_, reader_.stores_, catalog_.timeline, path_prefix, threads, progress};
  }

  std::string address_of(const Item& item) const {
    return reader_.stores_[item.store]->address(path_of(catalog_.timeline, item));
  }

  void begin_progress(Span span, std::uint64_t bytes) {
    for (const FetchJob& job :
         plan_chunks(catalog_, {.item = {}, .previous_index = span.from}, span.to, reader_.rejected_))
      bytes += job.item.stored_bytes;
    reader_.progress_.begin("fetching", bytes);
  }

  /// A running member merges small chunks and deletes them, perhaps since the listing. If an object was missing, this
  /// lists its store again, and returns whether that has added a chunk with the entry after `index`.
  bool find_merged_chunk(std::uint64_t index) {
    const std::string prefix = folder_of(catalog_.timeline) + "/";
    const std::size_t known = catalog_.items.size();
    for (const std::size_t store : std::exchange(changed_stores_, {})) {
      const auto visit = [&](const objects::Object& object) -> base::Result<> {
        auto item = parse_item(std::string_view(object.name).substr(prefix.size()));
        if (!item || !item->continues(index)) return {};
        item->store = store;
        item->stored_bytes = object.size;
        if (std::ranges::count(reader_.rejected_, *item) == 0) catalog_.items.push_back(*item);
        return {};
      };
      // If the listing fails, the missing object is reported as a gap.
      static_cast<void>(reader_.stores_[store]->list(prefix, visit));
    }
    if (catalog_.items.size() == known) return false;
    std::ranges::stable_sort(catalog_.items, {}, [](const Item& item) { return item.end.index; });
    return true;
  }

  Reader& reader_;
  Catalog& catalog_;
  std::mutex progress_mutex_;  // guards reader_.progress_
  Fetcher chunks_;
  Fetcher snapshots_;
  std::set<std::size_t> changed_stores_;
  unsigned refusals_ = 0;
};

base::Result<bool> Reader::add(std::unique_ptr<objects::Store> store, const std::optional<Timeline>& only) {
  bool found = false;
  progress_.begin("listing", 0);
  // The name of each timeline begins with its year, so these prefixes skip most unrelated objects.
  for (const std::string& prefix : only ? std::vector{folder_of(*only) + "/"} : std::vector<std::string>{"19", "2"}) {
    ETCDPP_TRY(store->list(prefix, [&](const objects::Object& object) -> base::Result<> {
      const std::string_view name = object.name;
      const auto timeline = parse_timeline(name.substr(0, name.find('/')));
      if (timeline && name.ends_with(kSuspectSuffix)) suspect_paths_.emplace(without_suspect_suffix(name));
      auto item = timeline ? parse_item(name.substr(name.find('/') + 1)) : std::nullopt;
      if (!item) return {};
      item->store = stores_.size();
      item->stored_bytes = object.size;
      auto catalog = std::ranges::lower_bound(timelines_, *timeline, {}, &Catalog::timeline);
      if (catalog == timelines_.end() || catalog->timeline != *timeline)
        catalog = timelines_.insert(catalog, {*timeline});
      catalog->items.push_back(*item);
      progress_.add(object.size);
      found = true;
      return {};
    }));
  }
  for (Catalog& catalog : timelines_)
    std::ranges::stable_sort(catalog.items, {}, [](const Item& item) { return item.end.index; });
  stores_.push_back(std::move(store));
  drop_suspects();
  return found && !timelines_.empty();
}

void Reader::drop_suspects() {
  if (suspect_paths_.empty()) return;
  for (Catalog& catalog : timelines_) {
    const std::uint64_t last_writer = catalog.items.empty() ? 0 : catalog.items.back().member_id;
    std::erase_if(catalog.items, [&](const Item& item) {
      if (item.is_chunk()) return false;
      const std::string path = path_of(catalog.timeline, item);
      if (!suspect_paths_.contains(path)) return false;
      // Once another member has taken over, the operator has nothing left to do.
      if (item.member_id == last_writer && &catalog == &timelines_.back())
        faults_.push_back(stores_[item.store]->address(path) +
                          " is suspect, because its shadow differs from the voters. Replace the shadow.");
      return true;
    });
  }
  std::erase_if(timelines_, [](const Catalog& catalog) { return catalog.items.empty(); });
}

std::string Reader::address(const Catalog& catalog) const {
  return stores_[catalog.items.empty() ? 0 : catalog.items.back().store]->address(folder_of(catalog.timeline));
}

base::Result<PointInTime> Reader::around(Catalog& catalog, std::int64_t time, const std::string& scratch) {
  // The name of an object has only its last record. The others are inside the WAL chunks.
  std::vector<TimeRecord> records;
  std::vector<Item> unread = catalog.items;
  records.reserve(unread.size());
  for (const Item& item : unread) records.push_back({item.member_id, item.end, item.is_chunk()});
  const std::vector<RecoveryWindow> windows = catalog.coverage().windows();
  Transfer transfer(*this, catalog, scratch);
  const auto add_records = [&](const Item& chunk, const FetchedObject& fetched) -> base::Result<bool> {
    ETCDPP_TRY(transfer.accept(chunk, fetched));
    for (const wal::Moment& moment : fetched.moments) records.push_back({chunk.member_id, moment});
    return true;
  };
  progress_.begin("fetching time records", 0);
  while (true) {
    PointInTime point = find_point_in_time(records, time);
    const auto needed = std::ranges::stable_partition(unread, [&point](const Item& item) {
      const auto first = point.consulted.upper_bound({item.member_id, item.after});
      return !item.is_chunk() || first == point.consulted.end() || *first > std::pair(item.member_id, item.end.index);
    });
    if (needed.empty()) {
      // The states just before a recovery window cannot be restored, so within the usual jitter its start is taken.
      // For a new cluster, that is the empty state from the start of the timeline until the first record.
      for (const RecoveryWindow& window : windows)
        if (window.first.wall_milliseconds <= time && point.uncertainty.empty() &&
            (!point.before || point.before->index < window.first.index))
          point.before = window.first;
      return point;
    }
    ETCDPP_TRY(transfer.fetch_each(std::vector<Item>(needed.begin(), needed.end()), add_records));
    unread.erase(needed.begin(), needed.end());
  }
}

base::Result<std::vector<std::string>> Reader::fetch(Catalog& catalog, Span span, const std::string& scratch) {
  Transfer transfer(*this, catalog, scratch);
  std::vector<std::string> directories;
  // It is 0 for the first directory, and then the index at the end of each gap.
  std::optional<std::uint64_t> after = 0;
  do {
    const std::string directory =
        scratch + "/" + wal::chapter_name({catalog.timeline.cluster_id, kNoMember, origins_.size()});
    ETCDPP_TRY(env_.make_directories(directory));
    origins_.emplace_back(directory, address(catalog));
    const auto reached = *after == 0 ? transfer.fetch_snapshot_and_wal(span, directory)
                                     : transfer.fetch_wal({*after, span.to}, directory);
    if (!reached) return reached.error();
    if (*reached != *after) directories.push_back(directory);
    after = catalog.next_log_after(*reached);
  } while (after && *after < span.to);
  progress_.clear();
  return directories;
}

base::Result<std::vector<TimeRecord>> Reader::time_records(Catalog& catalog, const std::vector<Item>& chunks,
                                                           const std::string& scratch) {
  std::vector<TimeRecord> records;
  Transfer transfer(*this, catalog, scratch);
  const auto add_records = [&](const Item& chunk, const FetchedObject& fetched) -> base::Result<bool> {
    // A chunk that was merged since the listing stays in the catalog, so that fetch() looks for its replacement.
    if (!fetched.status && fetched.status.error().code == objects::Errc::kNotFound) return true;
    ETCDPP_TRY(transfer.accept(chunk, fetched));
    for (const wal::Moment& moment : fetched.moments) records.push_back({chunk.member_id, moment});
    return true;
  };
  progress_.begin("fetching time records", 0);
  ETCDPP_TRY(transfer.fetch_each(chunks, add_records));
  return records;
}

base::Result<> Reader::check_all(Catalog& catalog, const std::string& scratch) {
  std::uint64_t total = 0;
  for (const Item& item : catalog.items) total += item.stored_bytes;
  progress_.begin("reading all objects", total);
  Transfer transfer(*this, catalog, scratch);
  const auto check = [&transfer](const Item& item, const FetchedObject& fetched) -> base::Result<bool> {
    // A member may have merged or expired the object since the listing.
    if (fetched.status || fetched.status.error().code != objects::Errc::kNotFound)
      ETCDPP_TRY(transfer.accept(item, fetched));
    return true;
  };
  ETCDPP_TRY(transfer.fetch_each(catalog.items, check));
  progress_.clear();
  return {};
}

}  // namespace etcdpp::archive
