#pragma once

#include <system_error>

namespace etcdpp::backend {

/// Why the database could not be opened, read or written.
enum class Errc {
  /// From here to kDamaged: the database is not opened, and the file is not changed.
  kLocked = 1,
  kNewerFormat,
  kOtherMember,
  kEtcdDatabase,
  kNotADatabase,
  kDamaged,
  /// The disk or the map is full. Nothing is lost; the commit is tried again each second.
  kNoSpace,
  /// The checksum of a row or a page is wrong, or rows are out of order. The read or the commit fails, and the
  /// member needs a repair.
  kCorrupt,
  kTooManyReaders,
  /// A defragmentation was cancelled before the new database was in use.
  kCancelled,
  /// The database of a received snapshot has taken the place of this one, which commits nothing any more.
  kReplaced,
  /// LMDB refused for another reason, which the context names. If the member is running, the owner stops it.
  kEngine,
};

std::error_code make_error_code(Errc code);

}  // namespace etcdpp::backend

template <>
struct std::is_error_code_enum<etcdpp::backend::Errc> : std::true_type {};
