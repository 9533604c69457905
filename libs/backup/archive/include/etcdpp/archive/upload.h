#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include <etcdpp/archive/coverage.h>
#include <etcdpp/archive/log_tail.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/exchange/export.h>
#include <etcdpp/objects/store.h>
#include <etcdpp/packing/age_keys.h>

namespace etcdpp::archive {

/// The identity and settings of an archiving member. Shipper and Maintenance share them.
struct Writer {
  base::Env& env;
  const base::Clock& clock;
  base::Logger& logger;
  std::string log_directory;
  std::uint64_t member_id = 0;
  /// See Item::writer.
  std::uint64_t id = 0;
  std::vector<packing::Recipient> recipients{};
};

/// Lists and uploads the objects of one timeline. Threads: one at a time. Errors: those of the store, the WAL and the
/// database.
struct Folder {
  const Writer& writer;
  objects::Store& store;
  Timeline timeline;

  std::string address() const { return store.address(folder_of(timeline)); }
  /// Visits the base snapshots and WAL chunks, and skips all other objects.
  base::Result<> list(const std::function<base::Result<>(const Item&)>& visit) const;
  base::Result<Coverage> coverage() const;

  /// Uploads `entries` as a WAL chunk, together with those `moments` that fall within it.
  base::Result<Item> put_chunk(LogTail& tail, const LogTail::Entries& entries, std::uint64_t request_before,
                               std::span<const Applied> moments) const;
  /// Uploads a base snapshot in the format of `snapshot save`. `time` is when the export began.
  base::Result<Item> put_snapshot(exchange::Export& source, std::int64_t time,
                                  const exchange::Export::Pace& pace) const;
};

}  // namespace etcdpp::archive
