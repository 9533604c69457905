#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/random.h>

namespace etcdpp::sim {

/// Damage to synced bytes in the last segment of a log: a flipped bit in a length word, or a sector of zeros. An intact
/// seal follows it, so a start must refuse the log or read all of it.
class LogDamage {
 public:
  /// Damages the log of a member that is not running. Returns nothing if no seal follows the chosen place.
  static std::optional<LogDamage> inflict(base::Env& env, const std::string& directory, base::Random& random);

  /// Puts the old bytes back.
  void undo(base::Env& env) const;
  const std::string& description() const { return description_; }

 private:
  std::string path_;
  std::uint64_t offset_ = 0;
  std::string intact_;
  std::string description_;
};

/// The offset of the last seal that the intact frames of a segment lead to.
std::uint64_t last_seal_in(std::string bytes);

/// The last `size` bytes that were written to a log, for values that look like one.
std::string end_of_log(base::Env& env, const std::string& directory, std::size_t size);

}  // namespace etcdpp::sim
