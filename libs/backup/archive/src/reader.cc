#include <etcdpp/archive/reader.h>

#include <algorithm>
#include <iterator>
#include <tuple>

#include <etcdpp/bolt/sha256.h>
#include <etcdpp/exchange/import.h>
#include <etcdpp/objects/errc.h>
#include <etcdpp/packing/errc.h>
#include <etcdpp/packing/file_sink.h>
#include <etcdpp/packing/packing.h>

#include "chunk.h"

namespace etcdpp::archive {
namespace {

/// The owner of a log that is put together from the chunks of all members.
constexpr std::uint64_t kNoMember = 1;

/// Moments are ordered by their entries, because the clocks of the members differ.
void take_moment(Reader::Around& around, const wal::Moment& moment, std::int64_t time) {
  if (moment.wall_milliseconds <= time && (!around.before || moment.index > around.before->index))
    around.before = moment;
}

/// About how much the chunks of a span take in their stores.
std::uint64_t stored_bytes_of_log(const Catalog& catalog, Span span) {
  std::uint64_t bytes = 0;
  for (std::optional<Item> chunk; span.from < span.to && (chunk = catalog.chunk_after(span.from));) {
    bytes += chunk->stored_bytes;
    span.from = chunk->end.index;
  }
  return bytes;
}

}  // namespace

base::Result<bool> Reader::add(std::unique_ptr<objects::Store> store, const std::optional<Timeline>& only) {
  bool found = false;
  progress_.begin("listing", 0);
  // The name of each timeline begins with its year, which keeps the list away from most other things in the store.
  for (const std::string& prefix : only ? std::vector{folder_of(*only) + "/"} : std::vector<std::string>{"19", "2"}) {
    ETCDPP_TRY(store->list(prefix, [&](const objects::Object& object) -> base::Result<> {
      const std::string_view name = object.name;
      const auto timeline = parse_timeline(name.substr(0, name.find('/')));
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
  return found;
}

std::string Reader::address(const Catalog& catalog) const {
  return stores_[catalog.items.empty() ? 0 : catalog.items.back().store]->address(folder_of(catalog.timeline));
}

base::Result<> Reader::download(const Timeline& timeline, const Item& item, const std::string& path) {
  if (env_.exists(path)) ETCDPP_TRY(env_.remove(path));
  ETCDPP_ASSIGN(const auto file, env_.open(path, base::OpenMode::kCreateNew));
  packing::FileSink sink(*file);
  std::uint64_t shown = 0;
  const auto show = [&](std::uint64_t done, std::uint64_t /*size*/) {
    progress_.add(done - std::exchange(shown, done));
  };
  return stores_[item.store]->get(path_of(timeline, item), *packing::unpack(identities_, sink), show);
}

base::Result<> Reader::get_snapshot(const Timeline& timeline, const Item& item, const std::string& path) {
  const base::Error other(packing::Errc::kDamaged, "it is not the database that its name says");
  ETCDPP_TRY(download(timeline, item, path));
  ETCDPP_ASSIGN(const auto file, env_.open(path, base::OpenMode::kReadOnly));
  ETCDPP_ASSIGN(const std::uint64_t size, file->size());
  bolt::Sha256::Digest stored{};
  if (size != item.bytes || size < stored.size()) return other;
  ETCDPP_TRY(file->read_at(size - stored.size(), stored.data(), stored.size()));
  ETCDPP_ASSIGN(const auto digest, bolt::sha256_of(*file, size - stored.size(), [](std::uint64_t) {}));
  const auto database = exchange::Import::open(env_, path);
  if (digest != stored || !database || (*database)->facts().consistent_index != item.end.index) return other;
  return {};
}

base::Result<> Reader::get_chunk(const Timeline& timeline, const Item& item, const End& end, const std::string& path,
                                 std::vector<wal::Moment>& moments) {
  const auto compare = [&end](std::uint64_t request) -> base::Result<> {
    if (end.request.value_or(request) == request) return {};
    return base::Error(packing::Errc::kDamaged, "it has another history than the entries before it");
  };
  if (item.after == end.index && item.request_before != 0) ETCDPP_TRY(compare(item.request_before));
  ETCDPP_TRY(download(timeline, item, path));
  ETCDPP_ASSIGN(auto file, env_.open(path, base::OpenMode::kReadOnly));
  ETCDPP_ASSIGN(const auto own, read_chunk(std::move(file), item, [&](const EntryHead& head, base::BytesView) {
                  return head.index == end.index ? compare(head.request()) : base::Result<>();
                }));
  moments.insert(moments.end(), own.begin(), own.end());
  return {};
}

base::Result<bool> Reader::accept(Catalog& catalog, const Item& item, const base::Result<>& read) {
  if (read) return true;
  const std::error_code code = read.error().code;
  const std::string address = stores_[item.store]->address(path_of(catalog.timeline, item));
  if (code == packing::Errc::kNoIdentity && identities_.empty())
    return base::Error(code, address + "; name the file with the secret key in --identity");
  const bool is_gone = code == objects::Errc::kNotFound;
  if (!is_gone && code != packing::Errc::kDamaged && code != packing::Errc::kNoIdentity) return read.error();
  faults_.push_back(address + (is_gone ? " is missing." : " cannot be used: " + read.error().message() + "."));
  std::erase(catalog.items, item);
  return false;
}

base::Result<Reader::Around> Reader::around(Catalog& catalog, std::int64_t time, const std::string& scratch) {
  std::vector<wal::Moment> moments = catalog.coverage().starting_points();
  for (const Item& item : catalog.items) moments.push_back(item.end);
  Around found;
  for (const wal::Moment& moment : moments) take_moment(found, moment, time);
  // The names tell only the last moment of each chunk.
  const std::uint64_t named = found.before.value_or(wal::Moment{}).index;
  std::vector<Item> chunks;
  std::ranges::copy_if(catalog.items, std::back_inserter(chunks),
                       [&](const Item& one) { return one.continues(named); });
  progress_.begin("fetching moments", 0);
  for (const Item& chunk : chunks)
    ETCDPP_TRY(accept(catalog, chunk, get_chunk(catalog.timeline, chunk, {}, scratch + "/piece", moments)));
  std::ranges::sort(moments, {}, [](const wal::Moment& one) { return std::tuple(one.index, one.wall_milliseconds); });
  for (const wal::Moment& moment : moments) take_moment(found, moment, time);
  const auto next =
      found.before ? std::ranges::upper_bound(moments, found.before->index, {}, &wal::Moment::index) : moments.begin();
  if (next != moments.end()) found.after = *next;
  return found;
}

base::Result<std::uint64_t> Reader::fetch_snapshot(Catalog& catalog, std::uint64_t from, const std::string& directory) {
  while (const auto item = catalog.snapshot_for(from)) {
    const std::string path = directory + "/" + wal::archived_database_name(item->end.index);
    progress_.begin("fetching the database", item->stored_bytes);
    ETCDPP_ASSIGN(const bool whole, accept(catalog, *item, get_snapshot(catalog.timeline, *item, path)));
    origins_.emplace(origins_.begin(), path, stores_[item->store]->address(path_of(catalog.timeline, *item)));
    if (whole) return item->end.index;
    ETCDPP_TRY(env_.remove(path));
  }
  return 0;
}

base::Result<std::uint64_t> Reader::fetch_log(Catalog& catalog, Span span, const std::string& directory) {
  const wal::SegmentId id = span.from == 0 ? wal::SegmentId{} : wal::SegmentId{1, span.from + 1};
  const std::string segment = directory + "/" + wal::segment_name(id), path = directory + ".piece";
  ETCDPP_ASSIGN(const auto file, env_.open(segment, base::OpenMode::kCreateNew));
  packing::FileSink sink(*file);
  ChunkWriter log(sink, {kNoMember, catalog.timeline.cluster_id}, {});
  progress_.begin("fetching the log", stored_bytes_of_log(catalog, span));
  End end{span.from};
  for (std::optional<Item> chunk; end.index < span.to && (chunk = catalog.chunk_after(end.index));) {
    std::vector<wal::Moment> moments;
    ETCDPP_ASSIGN(const bool whole, accept(catalog, *chunk, get_chunk(catalog.timeline, *chunk, end, path, moments)));
    if (!whole) continue;
    ETCDPP_ASSIGN(auto plain, env_.open(path, base::OpenMode::kReadOnly));
    ETCDPP_TRY(read_chunk(std::move(plain), *chunk, [&](const EntryHead& head, base::BytesView entry) {
      return head.index > end.index ? log.add(entry) : base::Result<>();
    }));
    end = {chunk->end.index, chunk->request};
  }
  ETCDPP_TRY(end.index == span.from ? env_.remove(segment) : log.finish());
  return end.index;
}

base::Result<std::vector<std::string>> Reader::fetch(Catalog& catalog, Span span, const std::string& scratch) {
  std::vector<std::string> directories;
  for (std::optional<std::uint64_t> from = span.from; from;) {
    const std::string directory =
        scratch + "/" + wal::chapter_name({catalog.timeline.cluster_id, kNoMember, origins_.size()});
    ETCDPP_TRY(env_.make_directories(directory));
    origins_.emplace_back(directory, address(catalog));
    bool has_snapshot = false;
    if (std::exchange(span.from, 0) != 0) {
      ETCDPP_ASSIGN(from, fetch_snapshot(catalog, *from, directory));
      has_snapshot = *from != 0;
    }
    ETCDPP_ASSIGN(const std::uint64_t reached, fetch_log(catalog, {*from, span.to}, directory));
    if (has_snapshot || reached != *from) directories.push_back(directory);
    from = catalog.next_log_after(reached);
    if (from >= span.to) break;
  }
  progress_.clear();
  return directories;
}

base::Result<> Reader::check_all(Catalog& catalog, const std::string& scratch) {
  const std::vector<Item> items = catalog.items;
  const std::string path = scratch + "/object";
  std::uint64_t total = 0;
  for (const Item& item : items) total += item.stored_bytes;
  progress_.begin("reading all objects", total);
  for (const Item& item : items) {
    std::vector<wal::Moment> moments;
    const auto read = item.is_chunk() ? get_chunk(catalog.timeline, item, {}, path, moments)
                                      : get_snapshot(catalog.timeline, item, path);
    // A member may have joined it with others, or it has expired.
    if (!read && read.error().code == objects::Errc::kNotFound) continue;
    ETCDPP_TRY(accept(catalog, item, read));
  }
  progress_.clear();
  return env_.exists(path) ? env_.remove(path) : base::Result<>();
}

}  // namespace etcdpp::archive
