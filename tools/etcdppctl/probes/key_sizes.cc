#include "key_sizes.h"

#include <algorithm>
#include <functional>
#include <string_view>

#include <etcdpp/client/client.h>

#include "past_changes.h"

namespace etcdpp::ctl {
namespace {

constexpr std::size_t kPrefixesNamed = 3;
constexpr std::size_t kPrefixesKept = 4096;
constexpr std::size_t kLongestPrefix = 100;
/// What a row has at least besides its key and its value.
constexpr std::int64_t kRowBytes = 24;
/// For members that cannot stream a range. Their answer must fit into memory, however large the values are.
constexpr std::int64_t kKeysOfPage = 128;
/// For a watch, a member of etcd may load the whole history into memory.
constexpr std::int64_t kLargestWatchedBytes = 256 << 20;

using BytesByPrefix = std::map<std::string, std::int64_t>;

/// The `count` largest of the prefixes that begin with `start`.
std::vector<PrefixSize> largest_of(const BytesByPrefix& all, std::size_t count, const std::string& start = {}) {
  std::vector<PrefixSize> found;
  for (auto at = all.lower_bound(start); at != all.end() && at->first.starts_with(start); ++at)
    found.push_back({at->first, at->second});
  std::ranges::stable_sort(found, std::greater{}, &PrefixSize::bytes);
  found.resize(std::min(found.size(), count));
  return found;
}

void add_to_prefix(BytesByPrefix& all, std::string_view prefix, std::int64_t bytes) {
  all[std::string(prefix)] += bytes;
  if (all.size() <= kPrefixesKept) return;
  const std::vector<PrefixSize> kept = largest_of(all, kPrefixesKept / 2);
  all.clear();
  for (const PrefixSize& one : kept) all[one.prefix] = one.bytes;
}

std::chrono::milliseconds time_until(std::chrono::steady_clock::time_point end) {
  return std::chrono::ceil<std::chrono::milliseconds>(end - std::chrono::steady_clock::now());
}

base::Result<> read_all_keys(client::Client& client, std::chrono::milliseconds limit,
                             const std::function<void(const etcdserverpb::RangeResponse&)>& take) {
  const auto end = std::chrono::steady_clock::now() + std::min<std::chrono::milliseconds>(limit, std::chrono::hours(1));
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_range_end(std::string(1, '\0'));
  request.set_serializable(true);
  auto streamed = client.range_stream(request, take, {.timeout = time_until(end)});
  if (streamed || streamed.error().code != client::StatusCode::kUnimplemented) return streamed;
  request.set_limit(kKeysOfPage);
  for (;;) {
    ETCDPP_ASSIGN(const etcdserverpb::RangeResponse page, client.range(request, {.timeout = time_until(end)}));
    take(page);
    if (!page.more() || page.kvs().empty()) return {};
    request.set_key(page.kvs().rbegin()->key() + '\0');
  }
}

std::int64_t bytes_of_row(const mvccpb::KeyValue& key) {
  return static_cast<std::int64_t>(key.key().size() + key.value().size()) + kRowBytes;
}

/// Each change makes the state before it a part of the history. The result is empty if that is more than `most_bytes`.
std::optional<std::int64_t> measure_history(client::Client& client, std::int64_t compacted, std::int64_t revision,
                                            std::int64_t most_bytes, const std::function<bool()>& is_late) {
  const std::string all(1, '\0');
  std::int64_t bytes = 0;
  bool whole = true;
  const auto read = read_changes_between(
      client, all, all, std::max<std::int64_t>(compacted, 1), revision, [&](const PastChange& change) {
        bytes += (change.before ? bytes_of_row(*change.before) : 0) + (change.deleted ? bytes_of_row(change.kv) : 0);
        whole = bytes <= most_bytes && !is_late();
        return whole;
      });
  return read && whole ? std::optional(bytes) : std::nullopt;
}

OtherRows measure_other_rows(client::Client& client, const ScrapedMetrics& metrics, std::chrono::milliseconds limit) {
  if (!metrics.run_id.empty()) return {metrics.leases, metrics.lease_bytes, metrics.auth_bytes};
  // Users are not listed, because that request would be written to the WAL.
  const auto listed = client.lease_leases({}, {.timeout = limit});
  if (!listed) return {};
  // A typical row has 38 bytes, and etcd leaves the pages of this bucket half empty.
  const std::int64_t count = listed->leases_size(), bytes_per_lease = metrics.program == "etcdpp" ? 38 : 2 * 38;
  return {.leases = count, .lease_bytes = count * bytes_per_lease};
}

}  // namespace

// An empty store has the revision 1.
KeyScale::KeyScale(std::int64_t compact_revision) : compacted_(std::max<std::int64_t>(compact_revision, 1)) {}

void KeyScale::add(const mvccpb::KeyValue& key) {
  const std::int64_t bytes = bytes_of_row(key);
  sum_.bytes += bytes;
  sum_.largest_bytes = std::max(sum_.largest_bytes, bytes);
  if (key.mod_revision() > compacted_) {
    overwritten_ = overwritten_ || key.version() > 1;
    if (!overwritten_) creations_.push_back(key.mod_revision());
  }
  const std::string_view name = std::string_view(key.key()).substr(0, kLongestPrefix);
  const std::size_t first = name.find('/', 1);
  if (first == std::string_view::npos)
    return add_to_prefix(outer_, name.substr(0, name.find_first_of("0123456789", 1)), bytes);
  add_to_prefix(outer_, name.substr(0, first + 1), bytes);
  if (const std::size_t second = name.find('/', first + 1); second != std::string_view::npos)
    add_to_prefix(inner_, name.substr(0, second + 1), bytes);
}

KeySizes KeyScale::sizes(std::int64_t revision) {
  KeySizes result = sum_;
  std::ranges::sort(creations_);
  creations_.erase(std::ranges::unique(creations_).begin(), creations_.end());
  result.has_history = overwritten_ || std::ssize(creations_) < revision - compacted_;
  // "/registry/" says less than "/registry/events/", unless the keys are spread over many such parts.
  BytesByPrefix telling;
  for (const PrefixSize& outer : largest_of(outer_, kPrefixesNamed)) {
    std::vector<PrefixSize> parts = largest_of(inner_, outer.prefix.ends_with('/') ? kPrefixesNamed : 0, outer.prefix);
    std::int64_t together = 0;
    for (const PrefixSize& part : parts) together += part.bytes;
    if (together <= outer.bytes / 2) parts = {outer};
    for (const PrefixSize& part : parts) telling[part.prefix] = part.bytes;
  }
  result.prefixes = largest_of(telling, kPrefixesNamed);
  return result;
}

KeySizes measure_keys(client::Client& client, const ScrapedMetrics& metrics, std::int64_t in_use_bytes,
                      std::chrono::milliseconds limit) {
  const OtherRows other = measure_other_rows(client, metrics, limit);
  KeyScale scale(metrics.compact_revision);
  std::int64_t revision = 0;
  const auto started = std::chrono::steady_clock::now();
  const auto read = read_all_keys(client, limit, [&](const etcdserverpb::RangeResponse& part) {
    revision = std::max(revision, part.header().revision());
    for (const mvccpb::KeyValue& key : part.kvs()) scale.add(key);
  });
  KeySizes sizes = scale.sizes(revision);
  sizes.other = other;
  const auto is_late = [&] { return std::chrono::steady_clock::now() - started >= limit; };
  // The slack of pages looks like history, but it is never three times the rows.
  if (read && sizes.has_history && in_use_bytes <= kLargestWatchedBytes)
    sizes.history_bytes =
        measure_history(client, metrics.compact_revision, revision, 3 * (sizes.bytes + other.bytes()), is_late);
  if (read) return sizes;
  const bool late = read.error().code == client::StatusCode::kDeadlineExceeded || is_late();
  sizes.error = late ? "that takes longer than --command-timeout" : client::description(read.error());
  sizes.has_history = true;
  return sizes;
}

}  // namespace etcdpp::ctl
