#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/archive/timeline.h>
#include <etcdpp/wal/archive.h>

namespace etcdpp::archive {

/// An object of an archive, as described by its name (docs/formats/archive.md). A member can neither read nor decrypt
/// the archive, so it bases every decision on these names. They reveal no keys or values.
struct Item {
  /// A base snapshot is a copy of the database. A WAL chunk contains the committed entries in (`after`, `end.index`].
  enum class Kind { kBaseSnapshot, kChunk };
  Kind kind = Kind::kBaseSnapshot;
  /// The index and revision after the object's last entry, and the time at which the member had reached them.
  wal::Moment end{};
  std::uint64_t member_id = 0;
  /// Identifies the process that wrote the object, and the encryption key. See key_of().
  std::uint64_t writer = 0;
  /// The uncompressed size. It is approximate for a chunk.
  std::uint64_t bytes = 0;
  bool encrypted = false;

  // Only chunks have these fields. Request IDs distinguish entries of different histories that have the same index and
  // term. An ID is 0 if it is unknown, or if the entry is not a client request.
  std::uint64_t after = 0;
  std::uint64_t request_before = 0;  ///< of the entry `after`
  std::uint64_t term = 0;            ///< of the last entry
  std::uint64_t request = 0;         ///< of the last entry

  // These are not in the name. Reader sets them to the number of the object's store, and its compressed size.
  std::size_t store = 0;
  std::uint64_t stored_bytes = 0;

  bool is_chunk() const { return kind == Kind::kChunk; }
  /// Whether this is a chunk that contains the entry `index` + 1.
  bool continues(std::uint64_t index) const { return is_chunk() && after <= index && index < end.index; }
  friend bool operator==(const Item&, const Item&) = default;
};

/// Identifies the set of recipients for which an object is encrypted: a 32-bit fingerprint, or one of these constants.
using KeyId = std::uint64_t;
inline constexpr KeyId kNoEncryption = 1ULL << 32;
/// The object is encrypted, but was written by a release that recorded no fingerprint.
inline constexpr KeyId kUnknownKey = 2ULL << 32;

KeyId key_of(const Item& item);
/// Builds Item::writer. Older releases treat that field as a random number, so they still accept the name.
std::uint64_t writer_id(KeyId key, std::uint64_t random);
/// "none", "unknown", or eight hexadecimal digits.
std::string key_text(KeyId key);

// The parsers accept any input, and return a value only for a name that folder_of() or name_of() can produce.

std::string folder_of(const Timeline& timeline);
std::optional<Timeline> parse_timeline(std::string_view folder);

/// The name within the folder of its timeline. Names sort by `end.index`.
std::string name_of(const Item& item);
std::optional<Item> parse_item(std::string_view name);

inline std::string path_of(const Timeline& timeline, const Item& item) {
  return folder_of(timeline) + "/" + name_of(item);
}

/// The ID that `archive list` shows and `--timeline` accepts.
std::string id_of(const Timeline& timeline);

}  // namespace etcdpp::archive
