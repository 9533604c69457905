#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/archive/outline.h>

namespace etcdpp::archive {

/// What a restore needs: a database whose index is at most `from`, and the entries after it up to `to`.
struct Span {
  std::uint64_t from = 0;
  std::uint64_t to = 0;
};

/// All objects of one life, and which of them a restore needs. It is pure.
struct Catalog {
  Life life;
  /// In the order of their names.
  std::vector<Item> items{};

  Outline outline() const;

  /// The span that has the entry which made this revision. If the archive cannot reach it, the span has what is
  /// around it, because other files may have the rest.
  Span span_of(std::int64_t revision) const;
  /// The newest database whose index is at most `index`.
  std::optional<Item> database_for(std::uint64_t index) const;
  /// The piece that has the entry after `index` and reaches furthest.
  std::optional<Item> piece_after(std::uint64_t index) const;
  /// The lowest index above `index` after which a piece begins.
  std::optional<std::uint64_t> next_log_after(std::uint64_t index) const;
};

/// "the revisions 5 to 9 (2026-… to 2026-…)".
std::string describe(const Stretch& stretch);
/// "the entries 12 to 30 are missing, after revision 9 (2026-…)".
std::string describe(const Gap& gap);

}  // namespace etcdpp::archive
