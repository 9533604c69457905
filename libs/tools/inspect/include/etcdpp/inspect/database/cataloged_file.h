#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/result.h>
#include <etcdpp/inspect/database/key_catalog.h>
#include <etcdpp/inspect/database/source.h>

namespace etcdpp::inspect::database {

/// An open database with the catalog of its keys. Values stay in the file, which may be removed once it is open.
/// Threads: one at a time. Errors: those of Source.
struct CatalogedFile {
  /// Reads all rows, and keeps those of the keys with `prefix`. `path` is as for open_source().
  static base::Result<CatalogedFile> open(base::Env& env, const std::string& path, base::BytesView prefix,
                                          base::ProgressBar& progress);

  /// The row of a put, for mvcc::decode_key_value().
  base::Result<base::Bytes> row(const KeyCatalog::Change& put) const;
  /// The seconds for which a lease was granted. The result is empty if the database has no such lease.
  base::Result<std::optional<std::int64_t>> granted_seconds(std::int64_t lease) const;

  std::unique_ptr<Source> source;
  KeyCatalog catalog;
  /// Rows that have a wrong checksum or cannot be decoded. They are not in the catalog.
  std::uint64_t damaged_rows = 0;
};

}  // namespace etcdpp::inspect::database
