#include "log_damage.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include <etcdpp/base/assert.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/seal.h>

namespace etcdpp::sim {

namespace {

struct LastSegment {
  explicit LastSegment(std::string contents) : bytes(std::move(contents)) { find_frames(); }
  LastSegment(base::Env& env, const std::string& directory) {
    for (const std::string& name : env.list(directory).value_or(std::vector<std::string>{}))
      if (wal::parse_segment_name(name)) path = fmt::format("{}/{}", directory, name);
    if (path.empty()) return;
    const auto file = env.open(path, base::OpenMode::kReadOnly).value();
    bytes.resize(file->size().value());
    bytes.resize(file->read_at(0, bytes.data(), bytes.size()).value());
    find_frames();
  }

  void find_frames() {
    while (end + wal::kLengthWordSize <= bytes.size()) {
      const auto [length, padding] = wal::decode_length_word(base::get_le64(bytes.data() + end));
      const auto record = wal::decode_record(base::BytesView(bytes).substr(end + wal::kLengthWordSize, length));
      if (length == 0 || !record) return;
      if (wal::seal_in(*record, end)) last_seal = frames.size();
      frames.push_back(end);
      end = std::min<std::uint64_t>(end + wal::kLengthWordSize + length + padding, bytes.size());
    }
  }

  std::string path;
  std::string bytes;
  std::vector<std::uint64_t> frames;
  std::size_t last_seal = 0;  ///< in `frames`
  std::uint64_t end = 0;
};

void overwrite(base::Env& env, const std::string& path, std::uint64_t offset, const std::string& bytes) {
  const auto file = env.open(path, base::OpenMode::kReadWrite).value();
  ETCDPP_ASSERT(file->write_at(offset, bytes) && file->sync_data(), "the simulator cannot write to a segment");
}

}  // namespace

std::optional<LogDamage> LogDamage::inflict(base::Env& env, const std::string& directory, base::Random& random) {
  const LastSegment segment(env, directory);
  if (segment.last_seal == 0) return {};
  // The database has applied the older entries, and so protects them.
  const std::size_t choice = random.one_in(4) ? segment.last_seal : std::min<std::size_t>(segment.last_seal, 12);
  const std::uint64_t frame = segment.frames[segment.last_seal - 1 - random.below(choice)];

  LogDamage damage;
  damage.path_ = segment.path;
  std::string damaged;
  if (random.one_in(2)) {
    const std::uint64_t bit = random.below(64);
    damage.offset_ = frame + bit / 8;
    damaged.assign(1, static_cast<char>(segment.bytes[damage.offset_] ^ (1 << bit % 8)));
    damage.description_ = fmt::format("bit {} of the length word at byte {} flips", bit, frame);
  } else {
    // A sector that has lost only its last writes has zeros from the beginning of a frame on.
    const std::uint64_t sector = frame / wal::kSectorSize * wal::kSectorSize;
    if (sector + wal::kSectorSize > segment.frames[segment.last_seal]) return {};
    damage.offset_ = random.one_in(2) ? sector : frame;
    damaged.assign(sector + wal::kSectorSize - damage.offset_, '\0');
    damage.description_ = fmt::format("a sector is zeroed from byte {} on", damage.offset_);
  }
  damage.intact_ = segment.bytes.substr(damage.offset_, damaged.size());
  overwrite(env, damage.path_, damage.offset_, damaged);
  return damage;
}

void LogDamage::undo(base::Env& env) const {
  overwrite(env, path_, offset_, intact_);
}

std::uint64_t last_seal_in(std::string bytes) {
  const LastSegment segment(std::move(bytes));
  return segment.last_seal == 0 ? 0 : segment.frames[segment.last_seal];
}

std::string end_of_log(base::Env& env, const std::string& directory, std::size_t size) {
  const LastSegment segment(env, directory);
  const std::size_t taken = std::min<std::size_t>(size, segment.end);
  return segment.bytes.substr(segment.end - taken, taken);
}

}  // namespace etcdpp::sim
