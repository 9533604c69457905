#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/archive/coverage.h>

namespace etcdpp::archive {

/// What a restore needs: a base snapshot at or before the raft index `from`, and the entries after it up to `to`.
struct Span {
  std::uint64_t from = 0;
  std::uint64_t to = 0;
};

/// The objects of one timeline. It selects those that a restore needs, and does no I/O.
struct Catalog {
  Timeline timeline;
  /// Sorted by the index of their last entry.
  std::vector<Item> items{};

  Coverage coverage() const;

  /// The span that contains the entry which created this revision. If the archive lacks that entry, the span covers its
  /// neighbors, because a data directory may supply the missing part.
  Span span_of(std::int64_t revision) const;
  /// The newest base snapshot whose index is at most `index`.
  std::optional<Item> snapshot_for(std::uint64_t index) const;
  /// Of the WAL chunks that contain the entry after `index`, the one that ends last.
  std::optional<Item> chunk_after(std::uint64_t index) const;
  /// The lowest Item::after above `index`. The archived WAL resumes there after a gap.
  std::optional<std::uint64_t> next_log_after(std::uint64_t index) const;
};

/// "the revisions 5 to 9 (2026-… to 2026-…)".
std::string describe(const RecoveryWindow& window);
/// "the entries 12 to 30 are missing, after revision 9 (2026-…)".
std::string describe(const Gap& gap);

}  // namespace etcdpp::archive
