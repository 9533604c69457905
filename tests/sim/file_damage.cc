#include "file_damage.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <string_view>
#include <vector>

#include <etcdpp/backend/database_file.h>
#include <etcdpp/base/assert.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/repair/promises.h>
#include <etcdpp/wal/fence.h>
#include <etcdpp/wal/layout.h>

#include "disk.h"
#include "log_damage.h"

namespace etcdpp::sim {

namespace {

constexpr std::size_t kSector = 512;
constexpr std::size_t kLargeSector = 4096;

bool is_segment(const std::string& path) {
  return path.ends_with(".wal");
}

void write_whole_file(base::Env& env, const std::string& path, const std::string& bytes) {
  const auto file = env.open(path, base::OpenMode::kCreate).value();
  ETCDPP_ASSERT(file->truncate(bytes.size()) && file->write_at(0, bytes) && file->sync_data(),
                "the simulator cannot write a file");
}

/// The beginnings of the whole sectors before `end` that are not empty.
std::vector<std::size_t> used_sectors(std::string_view bytes, std::size_t end, std::size_t size) {
  std::vector<std::size_t> sectors;
  for (std::size_t at = 0; at < end && std::min(at + size, bytes.size()) <= end; at += size) {
    if (bytes.substr(at, size).find_first_not_of('\0') != std::string_view::npos) sectors.push_back(at);
  }
  return sectors;
}

/// The sector at `at` of a file, which may be too short for it.
std::string sector_of(std::string_view bytes, std::size_t at, std::size_t size) {
  std::string sector(bytes.substr(std::min(at, bytes.size()), size));
  sector.resize(size);
  return sector;
}

}  // namespace

FileDamage::Files FileDamage::read_files(base::Env& env) const {
  Files files;
  const std::string fence = fmt::format("{}/{}", config_.effective_wal_dir(), wal::kFenceName);
  for (const std::string& directory : {wal::member_directory(config_.data_dir), config_.effective_wal_dir(), fence,
                                       wal::snap_directory(config_.data_dir), wal::own_directory(config_.data_dir)}) {
    for (const std::string& name : env.list(directory).value_or(std::vector<std::string>{})) {
      const std::string path = fmt::format("{}/{}", directory, name);
      if (env.list(path)) continue;
      const auto file = env.open(path, base::OpenMode::kReadOnly).value();
      std::string& bytes = files[path];
      bytes.resize(file->size().value());
      bytes.resize(file->read_at(0, bytes.data(), bytes.size()).value());
    }
  }
  return files;
}

void FileDamage::replace_directory(base::Env& env, const Files& files) const {
  const std::string member = wal::member_directory(config_.data_dir);
  bool done = env.remove_tree(member) && (config_.wal_dir.empty() || env.remove_tree(config_.wal_dir));
  for (const auto& [path, bytes] : files) {
    const std::string directory = base::parent_directory(path);
    done = done && env.make_directories(directory);
    write_whole_file(env, path, bytes);
    done = done && env.sync_directory(directory) && env.sync_directory(base::parent_directory(directory));
  }
  ETCDPP_ASSERT(done && (!env.exists(config_.data_dir) || env.sync_directory(config_.data_dir)),
                "the simulator cannot replace a directory");
}

std::string FileDamage::choose_file(const Files& files, bool to_lose, base::Random& random) const {
  std::vector<std::string> segments;
  for (const auto& [path, bytes] : files) {
    if (is_segment(path)) segments.push_back(path);
  }
  std::string path;
  if (const std::uint64_t dice = random.below(10); dice < 5) {
    if (segments.empty() || (to_lose && promises_hit_)) return {};
    path = random.one_in(3) ? segments[random.below(segments.size())] : segments.back();
  } else if (dice < 8) {
    path = backend::database_path(config_.data_dir);
  } else if (!promises_hit_ && !segment_lost_) {
    path = repair::refilling_path(config_.data_dir);
    if (!files.contains(path) || random.one_in(2)) path = repair::promises_path(config_.data_dir);
  }
  return files.contains(path) ? path : std::string();
}

std::string FileDamage::damage_bytes(const Files& files, const std::string& path, std::string& bytes, Damage damage,
                                     base::Random& random) const {
  const bool is_last_segment =
      is_segment(path) &&
      std::none_of(files.upper_bound(path), files.end(), [](const auto& file) { return is_segment(file.first); });
  const std::size_t end = is_last_segment ? last_seal_in(bytes) : bytes.size();
  const std::size_t size = random.one_in(3) ? kLargeSector : kSector;
  std::vector<std::size_t> sectors = used_sectors(bytes, end, size);
  const auto older = older_.find(path);
  const std::string_view before = older == older_.end() ? std::string_view() : older->second;
  if (damage == Damage::kOutdatedSector)
    std::erase_if(sectors, [&](std::size_t at) { return sector_of(before, at, size) == sector_of(bytes, at, size); });
  if (sectors.empty()) return {};
  // The end of a log matters most, because the database does not have it yet.
  const std::size_t choice =
      is_last_segment && random.one_in(2) ? std::min<std::size_t>(sectors.size(), 3) : sectors.size();
  const std::size_t at = sectors[sectors.size() - 1 - random.below(choice)];
  const std::size_t length = std::min(size, bytes.size() - at);

  std::string sector(size, '\0');
  std::string what = "is zeroed";
  if (damage == Damage::kFlippedBit) {
    const std::uint64_t bit = random.below(8 * length);
    sector = sector_of(bytes, at, size);
    sector[bit / 8] = static_cast<char>(sector[bit / 8] ^ (1 << bit % 8));
    what = fmt::format("has bit {} flipped", bit);
  } else if (damage == Damage::kOutdatedSector) {
    sector = sector_of(before, at, size);
    what = "is outdated";
  } else if (damage == Damage::kMisplacedSector) {
    const auto any = std::next(files.begin(), static_cast<std::ptrdiff_t>(random.below(files.size())));
    const std::string& source = random.one_in(3) ? any->second : bytes;
    const std::vector<std::size_t> sources = used_sectors(source, source.size(), size);
    if (sources.empty()) return {};
    sector = sector_of(source, sources[random.below(sources.size())], size);
    what = "has the bytes of another one";
  } else if (damage == Damage::kUnreadableSector) {
    sector = Disk::unreadable(size);
    what = "cannot be read";
  }
  bytes.replace(at, length, sector, 0, length);
  return fmt::format("the sector of {} bytes at {} {}", size, at, what);
}

std::optional<repair::Finding> FileDamage::inflict(base::Env& env, Damage damage, base::Random& random) {
  using Kind = repair::Finding::Kind;
  const Files files = read_files(env);
  const std::string database = backend::database_path(config_.data_dir);
  switch (damage) {
    case Damage::kRepairCommand:
      return repair::Finding{Kind::kRequested, "the operator asks for a refill"};
    case Damage::kEmptyDirectory:
      replace_directory(env, {});
      return repair::Finding{Kind::kUnclear, "the directory is emptied"};
    case Damage::kOlderDirectory:
      if (older_.empty()) return {};
      newer_ = files;
      replace_directory(env, older_);
      return repair::Finding{Kind::kUnclear, "the directory is rolled back"};
    case Damage::kOlderDatabase:
      if (!older_.contains(database) || !files.contains(database)) return {};
      write_whole_file(env, database, older_.at(database));
      return repair::Finding{Kind::kUnclear, "the database is an older one"};
    default:
      break;
  }

  const std::string path = choose_file(files, damage == Damage::kLostFile, random);
  if (path.empty()) return {};
  std::string what = "it is lost";
  if (damage == Damage::kLostFile) {
    ETCDPP_ASSERT(env.remove(path) && env.sync_directory(base::parent_directory(path)),
                  "the simulator cannot remove a file");
    segment_lost_ |= is_segment(path);
  } else {
    std::string bytes = files.at(path);
    what = damage_bytes(files, path, bytes, damage, random);
    if (what.empty()) return {};
    // All of it is written, so that the seal after the damage is durable.
    write_whole_file(env, path, bytes);
  }
  const Kind kind = is_segment(path) ? Kind::kLog : path == database ? Kind::kDatabase : Kind::kUnclear;
  promises_hit_ |= kind == Kind::kUnclear;
  return repair::Finding{kind, fmt::format("{}: {}", path.substr(config_.data_dir.size() + 1), what)};
}

}  // namespace etcdpp::sim
