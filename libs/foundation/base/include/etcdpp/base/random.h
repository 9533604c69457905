#pragma once

#include <cstdint>

namespace etcdpp::base {

/// A random number generator with a seed (splitmix64). The same seed gives the same numbers on every machine. It is not
/// for secrets, which come from the kernel. Threads: one owner.
class Random {
 public:
  explicit Random(std::uint64_t seed) : state_(seed) {}

  std::uint64_t next() {
    std::uint64_t z = (state_ += 0x9e3779b97f4a7c15ULL);
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ULL;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebULL;
    return z ^ (z >> 31);
  }
  /// A uniformly distributed number in [0, bound). The bound must be positive.
  std::uint64_t below(std::uint64_t bound) {
    return static_cast<std::uint64_t>((static_cast<unsigned __int128>(next()) * bound) >> 64);
  }
  bool one_in(std::uint64_t n) { return below(n) == 0; }

 private:
  std::uint64_t state_;
};

/// A seed from the kernel. A daemon needs one, for the generator from which all others are derived.
std::uint64_t random_seed();

}  // namespace etcdpp::base
