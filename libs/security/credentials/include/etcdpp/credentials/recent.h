#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace etcdpp::credentials {

/// A map that forgets what has not been used for long. It has two generations: when the young one is full, it replaces
/// the old one.
///
/// Threads: one at a time. Limit: about twice `generation_bytes`, if a value is not larger than its key.
template <typename Value>
class Recent {
 public:
  explicit Recent(std::size_t generation_bytes) : generation_bytes_(generation_bytes) {}

  /// The result is null, or valid until the next call.
  const Value* find(std::string_view key) {
    if (const auto found = young_.find(key); found != young_.end()) return &found->second;
    const auto found = old_.find(key);
    if (found == old_.end()) return nullptr;
    return &add(key, std::move(old_.extract(found).mapped()));
  }
  const Value& add(std::string_view key, Value value) {
    if (young_bytes_ >= generation_bytes_) {
      old_ = std::exchange(young_, {});
      young_bytes_ = 0;
    }
    young_bytes_ += 2 * key.size() + kBytesPerEntry;
    return young_.insert_or_assign(std::string(key), std::move(value)).first->second;
  }
  void clear() {
    young_.clear();
    old_.clear();
    young_bytes_ = 0;
  }

 private:
  static constexpr std::size_t kBytesPerEntry = 96;
  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;
  };

  const std::size_t generation_bytes_;
  std::size_t young_bytes_ = 0;
  std::unordered_map<std::string, Value, Hash, std::equal_to<>> young_, old_;
};

}  // namespace etcdpp::credentials
