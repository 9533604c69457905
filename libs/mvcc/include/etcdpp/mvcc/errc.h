#pragma once

#include <system_error>

namespace etcdpp::mvcc {

/// Why an operation of the store failed. The first two texts are etcd's, because clients compare them.
enum class Errc {
  kCompacted = 1,   ///< The revision is below the compact revision. Start again from a newer one.
  kFutureRevision,  ///< The revision is above the current revision of this member.
  kBadRowKey,       ///< The key of a row in bucket `key` is not a revision. The database is damaged or foreign.
  kBadRow,          ///< The value of a row in bucket `key` is not a KeyValue, or contradicts the key of the row.
  kRowMissing,      ///< The index has a row that is neither in the buffers nor in the database. Stop the member.
  kNoRevisionLeft,  ///< The store is at kLastRevision and accepts no more changes.
  kReplaced,        ///< The store was replaced during a long read. Read again from the start.
};

const std::error_category& mvcc_category() noexcept;
inline std::error_code make_error_code(Errc e) {
  return {static_cast<int>(e), mvcc_category()};
}

}  // namespace etcdpp::mvcc

template <>
struct std::is_error_code_enum<etcdpp::mvcc::Errc> : std::true_type {};
