#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/archive/coverage.h>

namespace etcdpp::archive {

/// What a restore needs: a database whose index is at most `from`, and the entries after it up to `to`.
struct Span {
  std::uint64_t from = 0;
  std::uint64_t to = 0;
};

/// All objects of one timeline, and which of them a restore needs. It is pure.
struct Catalog {
  Timeline timeline;
  /// In the order of their names.
  std::vector<Item> items{};

  Coverage coverage() const;

  /// The span that has the entry which made this revision. If the archive cannot reach it, the span has what is
  /// around it, because other files may have the rest.
  Span span_of(std::int64_t revision) const;
  /// The newest database whose index is at most `index`.
  std::optional<Item> snapshot_for(std::uint64_t index) const;
  /// The chunk that has the entry after `index` and reaches furthest.
  std::optional<Item> chunk_after(std::uint64_t index) const;
  /// The lowest index above `index` after which a chunk begins.
  std::optional<std::uint64_t> next_log_after(std::uint64_t index) const;
};

/// "the revisions 5 to 9 (2026-… to 2026-…)".
std::string describe(const RecoveryWindow& window);
/// "the entries 12 to 30 are missing, after revision 9 (2026-…)".
std::string describe(const Gap& gap);

}  // namespace etcdpp::archive
