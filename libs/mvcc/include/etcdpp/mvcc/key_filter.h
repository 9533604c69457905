#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <etcdpp/base/bytes.h>

namespace etcdpp::mvcc {

/// An approximate set of watched keys: a Bloom filter of 32 KiB that sets two bits per key. It contains every key that
/// was added. The rate of false positives is one in seven hundred with 5,000 keys, and one in ten with 50,000 keys.
///
/// Threads: one owner at a time. Keys cannot be removed; make a new filter instead.
class KeyFilter {
 public:
  static std::uint64_t hash(base::BytesView key) { return std::hash<base::BytesView>{}(key); }

  void add(base::BytesView key) {
    if (bits_.empty()) bits_.resize(kBits / 64);
    const std::uint64_t h = hash(key);
    for (const std::uint64_t bit : {h % kBits, (h >> 32) % kBits}) bits_[bit / 64] |= std::uint64_t{1} << bit % 64;
  }
  /// From now on, the filter contains every key. Use it for ranges.
  void add_all() { all_ = true; }

  bool may_want(std::uint64_t h) const {
    if (all_) return true;
    if (bits_.empty()) return false;
    return has(h % kBits) && has((h >> 32) % kBits);
  }

 private:
  static constexpr std::uint64_t kBits = 1 << 18;
  bool has(std::uint64_t bit) const { return (bits_[bit / 64] >> bit % 64 & 1) != 0; }

  std::vector<std::uint64_t> bits_;
  bool all_ = false;
};

}  // namespace etcdpp::mvcc
