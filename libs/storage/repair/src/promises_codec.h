#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include <etcdpp/base/bytes.h>
#include <etcdpp/repair/promises.h>

namespace etcdpp::repair {

/// One copy of the promises, as pure functions over bytes (docs/formats/promises.md).

inline constexpr std::size_t kCopyBytes = 8192;
inline constexpr std::uint64_t kPromisesFormat = 1;

struct Copy {
  /// In a newer format, only this is read.
  std::uint64_t format = kPromisesFormat;
  /// It grows with each write.
  std::uint64_t generation = 0;
  Promises promises{};
};

/// The result has kCopyBytes. If the members do not fit, the last ones lose their names and URLs.
base::Bytes encode_copy(Copy copy);
/// Accepts any bytes. Returns nothing if they are not an intact copy.
std::optional<Copy> decode_copy(base::BytesView bytes);

}  // namespace etcdpp::repair
