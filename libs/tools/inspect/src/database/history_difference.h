#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/inspect/database/command.h>

namespace etcdpp::inspect::database {

/// The first place at which the histories of two databases differ. Their current keys may be equal nevertheless, but
/// their hashes are not.
struct HistoryDifference {
  std::int64_t revision = 0;
  /// The revision is that of a compaction, so the histories may have parted earlier.
  bool at_compaction = false;
  base::Bytes key;
  /// What each database has there, in words.
  std::string a, b;
};

/// Compares the revisions that both databases still have, up to --rev and for the keys with --prefix. It does not count
/// damaged rows in the context, because `diff` has read them before. Memory: 32 bytes for each row of `a`.
base::Result<std::optional<HistoryDifference>> first_difference(const Context& context, Source& a, Source& b);

}  // namespace etcdpp::inspect::database
