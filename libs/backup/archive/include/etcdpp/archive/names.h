#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/archive/timeline.h>
#include <etcdpp/wal/archive.h>

namespace etcdpp::archive {

/// An object of an archive, as its name describes it (docs/formats/archive.md). A member cannot decrypt what it has
/// written, so the names tell all that it needs. They tell nothing of keys or values.
struct Item {
  /// A chunk has the committed entries after `after`, up to `end`.
  enum class Kind { kBaseSnapshot, kChunk };
  Kind kind = Kind::kBaseSnapshot;
  /// The state that it has, or leads to.
  wal::Moment end{};
  std::uint64_t member_id = 0;
  /// A random number of the process that has written it.
  std::uint64_t writer = 0;
  /// The size of the plain database, or about that of the entries.
  std::uint64_t bytes = 0;
  bool encrypted = false;

  // Only a chunk has these. The id of a request tells two histories apart; it is 0 if there is none, or it is not
  // known.
  std::uint64_t after = 0;
  std::uint64_t request_before = 0;  ///< of the entry `after`
  std::uint64_t term = 0;            ///< of the last entry
  std::uint64_t request = 0;         ///< of the last entry

  // A Reader adds these.
  std::size_t store = 0;
  std::uint64_t stored_bytes = 0;

  bool is_chunk() const { return kind == Kind::kChunk; }
  /// Whether it has the entry after `index`.
  bool continues(std::uint64_t index) const { return is_chunk() && after <= index && index < end.index; }
  friend bool operator==(const Item&, const Item&) = default;
};

// These functions are pure. A parser accepts any text, and returns something only for what its counterpart writes.

std::string folder_of(const Timeline& timeline);
std::optional<Timeline> parse_timeline(std::string_view folder);

/// The name within the folder of its timeline. Names sort by `end.index`.
std::string name_of(const Item& item);
std::optional<Item> parse_item(std::string_view name);

inline std::string path_of(const Timeline& timeline, const Item& item) {
  return folder_of(timeline) + "/" + name_of(item);
}

/// What operators call a timeline.
std::string id_of(const Timeline& timeline);

}  // namespace etcdpp::archive
