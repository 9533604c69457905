#pragma once

#include <cstddef>

#include <etcdpp/base/bytes.h>

namespace etcdpp::base {

inline constexpr std::size_t kMaxKeyPrefixBytes = 256;

/// The prefix under which statistics count a key: the key up to and including its last '/' or, if it has none, the part
/// before its first digit. Only the first kMaxKeyPrefixBytes of the key are looked at.
inline BytesView key_prefix(BytesView key) {
  key = key.substr(0, kMaxKeyPrefixBytes);
  const std::size_t slash = key.rfind('/');
  return key.substr(0, slash != BytesView::npos ? slash + 1 : key.find_first_of("0123456789"));
}

}  // namespace etcdpp::base
