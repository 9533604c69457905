#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/random.h>
#include <etcdpp/config/config.h>
#include <etcdpp/repair/finding.h>

namespace etcdpp::sim {

/// What may happen to the files of a member.
enum class Damage : std::uint8_t {
  kFlippedBit,
  kZeroedSector,
  kOutdatedSector,   ///< It has lost a write.
  kMisplacedSector,  ///< It has the bytes of another sector, perhaps of another file.
  kUnreadableSector,
  kLostFile,
  kOlderDatabase,
  kEmptyDirectory,
  kOlderDirectory,
  kRepairCommand,  ///< The files are sound, but the operator asks for a refill.
};
inline constexpr std::size_t kDamages = 10;
inline constexpr std::size_t kDamagesOfOneFile = 7;

/// Damages the data directory of a member that is not running. The Env must be that of Disk::observe().
///
/// It leaves out what no member can detect: damage to the log that no intact seal follows, and the loss of all that
/// says how far the log went (the promises together with a segment). It also undoes a sector that brings back older
/// rows with their valid checksums, because the database has no sum over all rows that would show this.
class FileDamage {
 public:
  explicit FileDamage(const config::Config& config) : config_(config) {}

  /// Copies the files. Outdated sectors, databases and directories come from the last copy.
  void remember(base::Env& env) { older_ = read_files(env); }
  void forget() { older_.clear(); }
  /// The member has started, and has written its promises again.
  void member_opened() { promises_hit_ = segment_lost_ = false; }

  /// Returns what a scrub would say, or nothing if the files offer no place for this damage.
  std::optional<repair::Finding> inflict(base::Env& env, Damage damage, base::Random& random);
  /// Undoes kOlderDirectory.
  void restore_newer_directory(base::Env& env) { replace_directory(env, newer_); }

 private:
  /// The bytes of each path.
  using Files = std::map<std::string, std::string>;

  Files read_files(base::Env& env) const;
  void replace_directory(base::Env& env, const Files& files) const;
  /// Returns the empty string if there is no file that may be damaged.
  std::string choose_file(const Files& files, bool to_lose, base::Random& random) const;
  /// Changes `bytes`, and says where. Returns the empty string if there is no place.
  std::string damage_bytes(const Files& files, const std::string& path, std::string& bytes, Damage damage,
                           base::Random& random) const;

  const config::Config& config_;
  Files older_;
  Files newer_;
  bool promises_hit_ = false;
  bool segment_lost_ = false;
};

}  // namespace etcdpp::sim
