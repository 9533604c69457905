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

/// The member that adds to an archive. Shipper and Maintenance share this.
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

/// The folder of one timeline, as a member uses it. Threads: that of the store. Errors: those of the store and the
/// sources.
struct Folder {
  const Writer& writer;
  objects::Store& store;
  Timeline timeline;

  std::string address() const { return store.address(folder_of(timeline)); }
  /// Objects with other names are left out.
  base::Result<> list(const std::function<base::Result<>(const Item&)>& visit) const;
  base::Result<Coverage> coverage() const;

  /// Sends the entries that `tail` has found, with those of `moments` that are among them.
  base::Result<Item> put_chunk(LogTail& tail, const LogTail::Entries& entries, std::uint64_t request_before,
                               std::span<const Applied> moments) const;
  /// Sends a database in the format of `snapshot save`. `time` is when the export began.
  base::Result<Item> put_snapshot(exchange::Export& source, std::int64_t time,
                                  const exchange::Export::Pace& pace) const;
};

}  // namespace etcdpp::archive
