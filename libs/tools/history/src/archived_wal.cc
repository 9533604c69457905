#include <etcdpp/history/archived_wal.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <map>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include <etcdpp/archive/reader.h>
#include <etcdpp/base/rfc3339.h>
#include <etcdpp/base/text.h>
#include <etcdpp/config/typed_time.h>
#include <etcdpp/objects/errc.h>
#include <etcdpp/wal/layout.h>

namespace etcdpp::history {
namespace {

using inspect::log::EntryTimes;
using inspect::log::TimeRange;
using inspect::log::WalSource;

/// With a wrong key, every object has a fault.
constexpr std::size_t kMaxFaultsShown = 3;

std::vector<std::string> names_in(const std::string& directory) {
  return base::posix_env().list(directory).value_or(std::vector<std::string>());
}

/// Splits a path or URL into the archive and, if it names one, the timeline.
std::pair<std::string, std::optional<archive::Timeline>> split_place(std::string place) {
  while (place.size() > 1 && place.ends_with('/')) place.pop_back();
  const std::size_t name_at = place.rfind('/') + 1;
  const auto timeline = archive::parse_timeline(place.substr(name_at));
  if (timeline) place = name_at == 0 ? "." : place.substr(0, name_at);
  return {place, timeline};
}

/// Adds a directory with WAL segments, and perhaps base snapshots, of which the oldest is used.
void add_part(WalSource& source, WalSource::Part part) {
  bool has_wal = false;
  for (const std::string& name : names_in(part.path)) {
    has_wal = has_wal || wal::parse_segment_name(name).has_value();
    if (part.base_snapshot.empty() && wal::parse_archived_database_name(name))
      part.base_snapshot = part.path + "/" + name;
  }
  if (has_wal) source.parts.push_back(std::move(part));
}

/// The files of format 1 are read in place.
base::Result<ArchivedWal> open_chapter(const std::string& place, const TimeRange& range) {
  std::vector<std::string> chapters;
  for (const std::string& name : names_in(place)) {
    if (name == wal::kMomentsFile) chapters.push_back(place);
    if (wal::parse_chapter_name(name)) chapters.push_back(place + "/" + name);
  }
  if (chapters.empty())
    return base::Error(objects::Errc::kNotFound, place + " has no archive").with_next_step("check the address");
  if (chapters.size() > 1) {
    return base::Error(std::make_error_code(std::errc::invalid_argument), place + " has several chapters of format 1")
        .with_next_step("name one of them, such as " + chapters.back());
  }
  ArchivedWal result{.source = {.range = range}, .address = chapters.front()};
  add_part(result.source, {result.address});
  EntryTimes::Records records;
  ETCDPP_TRY(
      wal::visit_moments(base::posix_env(), result.address + "/" + wal::kMomentsFile,
                         [&](const wal::Moment& at) { records[0].push_back({at.index, at.wall_milliseconds}); }));
  result.source.times.emplace(std::move(records));
  return result;
}

base::Result<archive::Catalog*> choose_timeline(std::vector<archive::Catalog>& timelines, const std::string& wanted) {
  std::string choices;
  for (archive::Catalog& catalog : timelines) {
    const std::string id = archive::id_of(catalog.timeline);
    if (wanted.empty() ? timelines.size() == 1 : wanted == id || wanted == archive::folder_of(catalog.timeline))
      return &catalog;
    choices += fmt::format("{} --timeline {} ({} to {})", choices.empty() ? "" : " or", id,
                           base::rfc3339(catalog.timeline.began_milliseconds),
                           base::rfc3339(catalog.items.back().end.wall_milliseconds));
  }
  return base::Error(std::make_error_code(std::errc::invalid_argument),
                     wanted.empty() ? "the archive has several timelines" : "the archive has no timeline " + wanted)
      .with_next_step("use" + choices);
}

/// The name of a WAL chunk has only its last time record, so the chunks that overlap the range are read too.
base::Result<EntryTimes> fetch_times(archive::Reader& reader, archive::Catalog& catalog, const TimeRange& range,
                                     const std::string& scratch, bool by_revision = false) {
  const auto record_of = [by_revision](const wal::Moment& at) {
    return EntryTimes::Record{by_revision ? static_cast<std::uint64_t>(at.revision) : at.index, at.wall_milliseconds};
  };
  EntryTimes::Records records, ends;
  std::vector<archive::Item> wanted;
  for (const archive::Item& item : catalog.items) {
    if (!item.is_chunk()) continue;
    std::vector<EntryTimes::Record>& list = ends[item.member_id];
    // A merged chunk may be listed beside its parts.
    const auto inside = std::ranges::upper_bound(list, item.after, {}, &EntryTimes::Record::index);
    const std::int64_t begin = inside == list.begin() ? 0 : inside[-1].time, end = item.end.wall_milliseconds;
    if (end < begin || (end >= range.since.value_or(end) && begin <= range.until.value_or(begin)))
      wanted.push_back(item);
    list.push_back({item.end.index, end});
    records[item.member_id].push_back(record_of(item.end));
  }
  ETCDPP_ASSIGN(const auto found, reader.time_records(catalog, wanted, scratch));
  for (const archive::TimeRecord& record : found) records[record.member_id].push_back(record_of(record.moment));
  return EntryTimes(std::move(records));
}

/// Fetches the entries of a span, starting again from a base snapshot after each gap.
base::Result<> fetch_parts(archive::Reader& reader, archive::Catalog& catalog, archive::Span span,
                           const std::string& scratch, WalSource& source) {
  while (span.from < span.to) {
    std::uint64_t last = span.to;
    for (const archive::RecoveryWindow& window : catalog.coverage().windows())
      if (window.first.index > span.from) last = std::min(last, window.first.index);
    ETCDPP_ASSIGN(const auto directories, reader.fetch(catalog, {span.from, last}, scratch));
    for (const std::string& directory : directories) add_part(source, {.path = directory, .last_index = last});
    span.from = last;
  }
  return {};
}

/// The date that a text names, in the fields of a local time.
std::optional<std::tm> parse_day(const std::string& text, std::int64_t now) {
  const std::string word = base::lower_case(base::trimmed(text));
  std::tm day{};
  if (word == "today" || word == "yesterday") {
    const std::time_t seconds = now / 1000;
    ::localtime_r(&seconds, &day);
    if (word == "yesterday") --day.tm_mday;
    return day;
  }
  const auto midnight = config::parse_time("", word + " 00:00 UTC", now);
  if (!midnight) return std::nullopt;
  const std::time_t seconds = midnight->wall_milliseconds / 1000;
  ::gmtime_r(&seconds, &day);
  return day;
}

/// Returns the Unix time of the first or last second of a local day, and sets `day` to that local time.
std::int64_t edge_of_day(std::tm& day, bool last) {
  day.tm_hour = day.tm_min = day.tm_sec = 0;
  day.tm_isdst = -1;
  if (last) ++day.tm_mday;
  const std::time_t seconds = std::mktime(&day) - (last ? 1 : 0);
  ::localtime_r(&seconds, &day);
  return seconds;
}

base::Result<std::optional<std::int64_t>> parse_time(const char* flag, const std::optional<std::string>& text,
                                                     bool is_end, std::string& days) {
  if (!text) return std::optional<std::int64_t>();
  const std::int64_t now = base::SystemClock().wall_milliseconds();
  const auto time = config::parse_time(flag, *text, now);
  if (time) return std::optional(time->wall_milliseconds);
  std::optional<std::tm> day = parse_day(*text, now);
  if (!day) return time.error();
  const std::int64_t seconds = edge_of_day(*day, is_end);
  std::array<char, 64> local{};
  std::strftime(local.data(), local.size(), "%F %T %z (%Z)", &*day);
  days += fmt::format("{} {} means {}, in the local time zone.\n", flag, base::trimmed(*text), local.data());
  return std::optional(seconds * 1000 + (is_end ? 999 : 0));
}

}  // namespace

bool is_archive(const std::string& place) {
  if (objects::is_url(place) || split_place(place).second) return true;
  if (base::posix_env().exists(wal::wal_directory(place))) return false;
  return std::ranges::any_of(names_in(place), [](const std::string& name) {
    return name == wal::kMomentsFile || archive::parse_timeline(name) || wal::parse_chapter_name(name);
  });
}

base::Result<ArchivedWal> fetch_wal(const std::string& place, const FetchOptions& options,
                                    base::ProgressBar& progress) {
  ETCDPP_ASSIGN(auto identities, packing::read_identities(options.identity_files));
  auto files = base::WorkDirectory::create(base::temporary_stem("etcdpp"), ".history");
  if (!files) return files.error().with_next_step("name another directory in TMPDIR");
  ArchivedWal result{.source = {.range = options.range}, .files = *std::move(files)};
  archive::Reader reader(base::posix_env(), std::move(identities), progress);
  const auto [root, only] = split_place(place);
  ETCDPP_ASSIGN(auto store, objects::open_store(root, options.store));
  ETCDPP_ASSIGN(const bool has_timelines, reader.add(std::move(store), only));
  if (!has_timelines || options.timeline == "format-1") return open_chapter(place, options.range);
  ETCDPP_ASSIGN(archive::Catalog* const catalog, choose_timeline(reader.timelines(), options.timeline));
  result.address = reader.address(*catalog);

  WalSource& source = result.source;
  ETCDPP_ASSIGN(source.times, fetch_times(reader, *catalog, options.range, result.files->path()));
  const inspect::log::NumberRange wanted = source.times->indices(options.range);
  ETCDPP_TRY(fetch_parts(reader, *catalog, {wanted.from - 1, wanted.to}, result.files->path(), source));
  progress.clear();

  const std::vector<std::string>& faults = reader.faults();
  if (source.parts.empty() && !faults.empty())
    return base::Error(std::make_error_code(std::errc::io_error), faults.front());
  for (const std::string& fault : faults | std::views::take(kMaxFaultsShown)) source.warnings.push_back(fault);
  if (faults.size() > kMaxFaultsShown)
    source.warnings.push_back(fmt::format("{} more objects cannot be used.", faults.size() - kMaxFaultsShown));
  for (const archive::Gap& gap : catalog->coverage().gaps()) {
    const bool is_earlier = gap.after && gap.after->wall_milliseconds < options.range.since.value_or(0);
    const bool is_later = gap.before && options.range.until && gap.before->wall_milliseconds > *options.range.until;
    if (!is_earlier && !is_later) source.warnings.push_back("The archive has a gap: " + archive::describe(gap) + ".");
  }
  if (source.parts.empty())
    source.warnings.push_back(result.address + (options.range.is_set() ? " has no WAL of that time." : " has no WAL."));
  return result;
}

base::Result<EntryTimes> fetch_revision_times(archive::Reader& reader, archive::Catalog& catalog,
                                              const TimeRange& exact, const std::string& scratch) {
  return fetch_times(reader, catalog, exact, scratch, true);
}

base::Result<TypedRange> parse_time_range(const std::optional<std::string>& since,
                                          const std::optional<std::string>& until) {
  TimeRange range;
  std::string days;
  ETCDPP_ASSIGN(range.since, parse_time("--since", since, false, days));
  ETCDPP_ASSIGN(range.until, parse_time("--until", until, true, days));
  if (range.since && range.until && *range.since > *range.until)
    return base::Error(std::make_error_code(std::errc::invalid_argument), "--since is later than --until");
  return TypedRange{range, days};
}

}  // namespace etcdpp::history
