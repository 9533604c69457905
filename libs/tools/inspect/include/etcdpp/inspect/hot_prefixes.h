#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include <etcdpp/base/bytes.h>

namespace etcdpp::inspect {

/// Finds the prefixes with the most writes among any number of keys, in limited memory. `waldump summary` and `etcdppctl top` use it.
///
/// The algorithm is Space-Saving (Metwally, Agrawal and El Abbadi, 2005), with kMost counters. If no counter is free, a
/// new prefix takes over the counter of the rarest prefix. The inherited count is used to rank the counters, but is not
/// reported. So a prefix with more than 1/kMost of all writes always has a counter, and no result is ever too high.
/// Results are exact as long as there are at most kMost prefixes. Threads: one owner.
class HotPrefixes {
 public:
  struct Heat {
    std::uint64_t writes = 0;
    std::uint64_t bytes = 0;
  };

  void add(base::BytesView key, std::uint64_t bytes);
  /// At most `count` prefixes, the one with the most writes first.
  std::vector<std::pair<std::string, Heat>> hottest(std::size_t count) const;

  /// The key up to and including its last '/' or, if it has none, the part before its first digit. Only the first 256 bytes count.
  static base::BytesView prefix_of(base::BytesView key);

  static constexpr std::size_t kMost = 16384;

 private:
  struct Counter {
    Heat heat{};
    std::uint64_t inherited = 0;
    std::size_t place = 0;  ///< in `rarest_first_`
    std::uint64_t rank() const { return inherited + heat.writes; }
  };
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(base::BytesView text) const { return std::hash<base::BytesView>()(text); }
  };
  using Counters = std::unordered_map<std::string, Counter, Hash, std::equal_to<>>;

  /// Moves a counter, whose rank has become higher, to its place in the heap.
  void sink(Counters::value_type& counter);

  Counters counters_;
  /// A binary heap. Its first element has the lowest rank.
  std::vector<Counters::value_type*> rarest_first_;
};

}  // namespace etcdpp::inspect
