// Reads a log or a .snap file with arbitrary contents. All functions of waldump must end, and agree with the reader of
// a start. salvage() must write a valid log.

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/crc32c.h>
#include <etcdpp/inspect/log/changes.h>
#include <etcdpp/inspect/log/dump.h>
#include <etcdpp/wal/snapshot_file.h>
#include <etcdpp/wal/wal.h>
#include <support/fault_env.h>

using namespace etcdpp;
using inspect::log::Ending;

namespace {

const std::string kDir = "/d/member/wal";
const std::string kFirst = kDir + "/0000000000000000-0000000000000000.wal";
const std::string kSnap = "/d/member/snap/0000000000000001-0000000000000001.snap";

void require(bool holds) {
  if (!holds) std::abort();
}

bool nowhere(base::BytesView) { return true; }

// Any bytes as a record's data are rarely reached through a checksum: they are framed here, so that decoders see them.
std::string framed(std::string_view data, int type, std::uint32_t& crc) {
  crc = base::crc32c(crc, data);
  const auto varint = [](std::uint64_t value) {
    std::string out;
    for (; value >= 0x80; value >>= 7) out += static_cast<char>(value | 0x80);
    return out + static_cast<char>(value);
  };
  std::string record = std::string("\x08") + static_cast<char>(type) + "\x10" + varint(crc);
  if (type != 4) record += "\x1a" + varint(data.size()) + std::string(data);
  char word[8];
  base::put_le64(word, wal::encode_length_word(record.size()));
  record.resize((record.size() + 7) / 8 * 8);
  return std::string(word, 8) + record;
}

// A member writes the bytes as values, and seals them. Then the first bytes say which others are overwritten, and with
// what. If a seal is left after them, a start must find every entry, or refuse.
void damage_sealed_log(test::FaultEnv& env, std::string_view bytes) {
  constexpr std::size_t kOrderSize = 4;
  if (bytes.size() < kOrderSize) return;
  const auto number = [&](std::size_t at) -> std::size_t { return static_cast<unsigned char>(bytes[at]); };
  auto log = wal::Wal::create(env, kDir, {11, 22}, {.segment_size = 1 << 14}).value();
  raft::Index entries = 0;
  for (std::size_t at = kOrderSize; at < std::min<std::size_t>(bytes.size(), 2000); at += 1 + 4 * number(at)) {
    const raft::Entry entry{.term = 1, .index = ++entries, .data = base::SharedBytes(bytes.substr(at, 4 * number(at)))};
    require(log->save({}, std::span(&entry, 1)).has_value());
  }
  const std::uint64_t last_seal = log->tail_offset();
  require(log->close().has_value());

  std::string file = env.contents(kFirst);
  const std::size_t at = (number(0) << 8 | number(1)) % file.size() / wal::kLengthWordSize * wal::kLengthWordSize;
  std::string damage(bytes.substr(kOrderSize, 1 + number(2) % wal::kLengthWordSize));
  if (number(3) % 2 == 0) damage.assign((1 + number(2)) * wal::kLengthWordSize, '\0');
  env.plant(kFirst, file.replace(at, damage.size(), damage));
  const auto read = wal::read_all(env, kDir, {});
  if (read && at + damage.size() <= last_seal) require(read->entries.size() == entries);
}

// `question`: one of eight, since each reads the log anew.
void ask(test::FaultEnv& env, unsigned question) {
  const std::vector<std::string> paths = {"/d"};
  const auto verdict = inspect::log::verify(env, paths, {}, {}, nowhere);
  require(verdict.has_value());
  inspect::log::DumpOptions options;
  options.style.json = question % 2 == 1;
  options.hex = true;
  options.show_damaged = true;
  switch (question) {
    case 0:
    case 1: require(inspect::log::dump(env, paths, options, {}, nowhere).value() == *verdict); break;
    case 2:
      options.filter.key = "k";
      options.since_snapshot = true;
      require(inspect::log::dump(env, paths, options, {}, nowhere).value() == *verdict);
      break;
    case 3: require(inspect::log::summarise(env, paths, {}, options.style, {}, nowhere).value() == *verdict); break;
    case 4: {
      require(inspect::log::history(env, paths, "k", options.style, {}, nowhere).value() == *verdict);
      inspect::log::WalSource source;
      source.parts.push_back({paths.front()});
      require(inspect::log::print_changes(env, source, "k", options.style, {}, nowhere).value() == *verdict);
      break;
    }
    case 5: require(inspect::log::diff(env, "/d", "/d", options.style, {}, nowhere).has_value()); break;
    default: {
      require(inspect::log::salvage(env, paths, "/saved", options.style, {}, nowhere).has_value());
      const std::vector<std::string> saved = {"/saved"};
      const auto after = inspect::log::verify(env, saved, {}, {}, nowhere);
      require(after.has_value() && *after != Ending::kTornTail && *after != Ending::kHiddenData);
    }
  }

  // The reader of a start, last: it may cut.
  static_cast<void>(wal::read_all(env, kDir, {}));
  const auto markers = wal::valid_snapshots(env, kDir);
  const auto newest = wal::newest_snapshot(env, kDir);
  if (markers) require(newest.has_value() && newest->index == (markers->empty() ? 0 : markers->back().index));
  const auto opened = wal::Wal::open(env, kDir, {});
  if (!opened) require(opened.error().message().find("waldump --verify") != std::string::npos);
  if (opened && opened->read.repaired) require(*verdict == Ending::kTornTail || *verdict == Ending::kDamaged);
  if (!opened && opened.error().message().contains("a seal proves")) require(*verdict == Ending::kDamaged);
  if (*verdict == Ending::kTornTail) require(opened.has_value() && opened->read.repaired);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  test::FaultEnv env;
  if (data[0] % 4 == 0) {
    env.plant(kSnap, std::string(bytes));
    static_cast<void>(wal::read_snapshot_file(env, kSnap));
    return 0;
  }
  if (data[0] >= 192) {
    damage_sealed_log(env, bytes);
    if (env.exists(kFirst)) ask(env, data[0] / 4 % 8);
    return 0;
  }
  std::string file(bytes);
  if (data[0] % 4 > 1) {
    // Records of any content, each a length byte and its data, in sound frames.
    std::uint32_t crc = 0;
    file = framed({}, 4, crc) + framed(std::string_view("\x08\x0b\x10\x16", 4), 1, crc) + framed(std::string_view("\x08\x00\x10\x00", 4), 5, crc);
    for (std::size_t at = 0; at < bytes.size();) {
      const int type = 1 + static_cast<unsigned char>(bytes[at]) % 5;
      const std::size_t length = at + 1 < bytes.size() ? static_cast<unsigned char>(bytes[at + 1]) : 0;
      at += 2;
      if (at > bytes.size()) break;
      file += framed(bytes.substr(at, length), type, crc);
      at += length;
    }
    file.append(data[0] % 4 == 3 ? 600 : 0, '\0');
  }
  env.plant(kFirst, file);
  ask(env, data[0] / 4 % 8);
  return 0;
}
