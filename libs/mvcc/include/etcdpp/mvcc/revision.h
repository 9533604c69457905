#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <limits>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

namespace etcdpp::mvcc {

/// A point in the history of the store. `main` counts the transactions, and `sub` the changes within one transaction.
struct Revision {
  std::int64_t main = 0;
  std::int64_t sub = 0;

  friend auto operator<=>(const Revision&, const Revision&) = default;
};

/// The last possible revision of a change, so that every revision plus one is still a valid number. Only a restore with
/// an extreme --bump-revision comes near it. Changes are refused from here on, because the next revision would be
/// negative, and no start could read its rows.
inline constexpr std::int64_t kLastRevision = std::numeric_limits<std::int64_t>::max() - 1;

/// The first possible revision after main revision `main`. To read the state after all changes of `main`, read before this one.
constexpr Revision behind(std::int64_t main) { return {main + 1, 0}; }

/// Identity of a row of bucket `key`: the change, and whether it removed the key.
struct RowKey {
  Revision revision;
  bool tombstone = false;

  friend bool operator==(const RowKey&, const RowKey&) = default;
};

inline constexpr std::size_t kRowKeyBytes = 17;           ///< main(8, big-endian) '_' sub(8, big-endian)
inline constexpr std::size_t kTombstoneRowKeyBytes = 18;  ///< the same and a 't'

/// The key of a row as it is in the database. The keys sort like the revisions.
class RowKeyBytes {
 public:
  RowKeyBytes(Revision revision, bool tombstone);
  base::BytesView view() const { return {bytes_.data(), size_}; }
  operator base::BytesView() const { return view(); }

 private:
  std::array<char, kTombstoneRowKeyBytes> bytes_;
  std::uint8_t size_;
};

/// Decodes the key of a row. Returns kBadRowKey for a wrong length, separator or mark, and for negative numbers.
base::Result<RowKey> decode_row_key(base::BytesView bytes);

}  // namespace etcdpp::mvcc
