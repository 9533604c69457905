#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include <etcdpp/archive/listing.h>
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
  /// A random number that distinguishes this process from earlier ones.
  std::uint64_t id = 0;
  std::vector<packing::Recipient> recipients{};
  /// The directory `member` in the data directory, for the files ARCHIVE-TIMES and ARCHIVE-AGES.
  std::string member_directory{};

  /// The fingerprint of `recipients`, regardless of their order and of repetitions.
  KeyId key() const;
};

/// Lists and uploads the objects of one timeline. Threads: one at a time. Errors: those of the store, the WAL and the
/// database.
struct Folder {
  const Writer& writer;
  objects::Store& store;
  Timeline timeline;

  std::string address() const { return store.address(folder_of(timeline)); }
  /// Visits the base snapshots and WAL chunks, and skips unknown objects. The marker of a suspect base snapshot
  /// (suspects.h) is visited with that snapshot's item.
  base::Result<> list(const std::function<void(const Item&, const objects::Object&)>& visit) const;
  /// Leaves out the suspect base snapshots.
  base::Result<Listing> listing() const;

  /// Uploads `entries` as a WAL chunk, together with those `moments` that fall within it.
  base::Result<Item> put_chunk(LogTail& tail, const LogTail::Entries& entries, std::uint64_t request_before,
                               std::span<const Applied> moments) const;
  /// Uploads a base snapshot in the format of `snapshot save`. `time` is when the export began.
  base::Result<Item> put_snapshot(exchange::Export& source, std::int64_t time,
                                  const exchange::Export::Pace& pace) const;
};

}  // namespace etcdpp::archive
