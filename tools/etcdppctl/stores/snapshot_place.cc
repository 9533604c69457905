#include "snapshot_place.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/random.h>
#include <etcdpp/base/rfc3339.h>
#include <etcdpp/packing/packing.h>

namespace etcdpp::ctl {
namespace {

constexpr std::string_view kSeriesPrefix = "etcd-";
constexpr std::size_t kTimeSize = std::string_view("2026-03-01T031700.250Z").size();
constexpr std::size_t kRandomDigits = 8;

std::string series_name(std::int64_t wall_milliseconds, std::string_view random, bool encrypted) {
  std::string time = base::rfc3339(wall_milliseconds);
  std::erase(time, ':');
  return std::string(kSeriesPrefix) + time + '-' + std::string(random) + ".db" +
         std::string(packing::packed_suffix(encrypted));
}

std::optional<std::int64_t> time_in_name(const std::string& name) {
  const std::size_t random_at = kSeriesPrefix.size() + kTimeSize + 1;
  if (name.size() < random_at) return std::nullopt;
  const std::string random = name.substr(random_at, kRandomDigits);
  const auto time = base::parse_rfc3339(name.substr(kSeriesPrefix.size(), kTimeSize).insert(15, ":").insert(13, ":"));
  if (!time || random.find_first_not_of("0123456789abcdef") != std::string::npos) return std::nullopt;
  return name == series_name(*time, random, name.ends_with(".age")) ? time : std::nullopt;
}

}  // namespace

base::Result<SnapshotPlace> open_snapshot_place(const std::string& address, const objects::StoreOptions& options) {
  std::size_t name_at = address.rfind('/') + 1;
  if (objects::is_in_bucket(address) && name_at == objects::kBucketScheme.size()) name_at = address.size();
  SnapshotPlace place{.store = nullptr, .name = address.substr(name_at)};
  ETCDPP_ASSIGN(place.store, objects::open_store(address.substr(0, name_at), options));
  return place;
}

std::string name_in_series(std::int64_t wall_milliseconds, bool encrypted) {
  const std::uint64_t with_all_digits = base::random_seed() | std::uint64_t{1} << 63;
  return series_name(wall_milliseconds, base::hex(with_all_digits).substr(kRandomDigits), encrypted);
}

base::Result<std::vector<SeriesEntry>> list_series(objects::Store& store) {
  std::vector<SeriesEntry> series;
  ETCDPP_TRY(store.list(std::string(kSeriesPrefix), [&series](const objects::Object& object) -> base::Result<> {
    if (const auto time = time_in_name(object.name)) series.push_back({object.name, *time});
    return {};
  }));
  std::ranges::stable_sort(series, {}, &SeriesEntry::wall_milliseconds);
  return series;
}

}  // namespace etcdpp::ctl
