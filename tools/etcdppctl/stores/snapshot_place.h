#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/objects/store.h>

namespace etcdpp::ctl {

/// Where a packed snapshot is. An address that ends with "/", or is only a bucket, names a series: snapshots with names
/// such as "etcd-2026-03-01T031700.250Z-5f3a9c01.db.zst.age". The random part keeps two writers apart.
struct SnapshotPlace {
  std::unique_ptr<objects::Store> store;
  /// It is empty for a series.
  std::string name;
};

base::Result<SnapshotPlace> open_snapshot_place(const std::string& address, const objects::StoreOptions& options = {});

/// A new name in a series.
std::string name_in_series(std::int64_t wall_milliseconds, bool encrypted);

struct SeriesEntry {
  std::string name;
  std::int64_t wall_milliseconds = 0;
};
/// The snapshots of a series, the oldest first. Objects with other names are left out.
base::Result<std::vector<SeriesEntry>> list_series(objects::Store& store);

}  // namespace etcdpp::ctl
