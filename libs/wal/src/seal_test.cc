// Damage is never taken for a torn tail, and a torn tail never for damage.

#include <etcdpp/wal/seal.h>

#include <doctest/doctest.h>

#include <algorithm>

#include <etcdpp/base/random.h>
#include <etcdpp/wal/wal.h>
#include <support/fault_env.h>

#include "log_reader.h"

namespace etcdpp::wal {
namespace {

using test::FaultEnv;

const char* const kDir = "/d/member/wal";

struct Frame {
  std::uint64_t offset = 0;
  std::uint64_t end = 0;
  bool is_seal = false;
};

/// The log of a member, and the entries that the member has acknowledged.
struct Member {
  explicit Member(Options settings = {.segment_size = 1 << 16}, std::uint64_t seed = 1)
      : env(seed), options(std::move(settings)), log(Wal::create(env, kDir, {11, 22}, options).value()) {}

  base::Result<> put(const std::vector<std::string>& values) {
    std::vector<raft::Entry> batch;
    batch.reserve(values.size());
    for (const std::string& value : values)
      batch.push_back({.term = 1, .index = acknowledged.size() + batch.size() + 1, .data = base::SharedBytes(value)});
    // The commit index stays behind, so that only seals can tell what is missing.
    ETCDPP_TRY(log->save({1, 11, 0}, batch));
    acknowledged.insert(acknowledged.end(), batch.begin(), batch.end());
    return {};
  }
  /// Writes the values, and is killed before their sync. Returns the number of unsynced pieces.
  std::size_t put_unsynced(const std::vector<std::string>& values) {
    env.on_call = [this](FaultEnv::Call call, const std::string& /*path*/) {
      if (call == FaultEnv::Call::kSyncData) env.kill();
      return std::optional<std::errc>();
    };
    CHECK_FALSE(put(values));
    env.on_call = nullptr;
    return env.unsynced_pieces();
  }
  base::Result<ReadResult> start(OpenOptions open_options = {}) {
    log.reset();
    ETCDPP_ASSIGN(Wal::Opened opened, Wal::open(env, kDir, {}, std::move(open_options), options));
    log = std::move(opened.wal);
    return std::move(opened.read);
  }
  bool has_all(const ReadResult& read) const {
    return read.entries.size() >= acknowledged.size() && std::ranges::equal(acknowledged, prefix_of(read));
  }
  std::span<const raft::Entry> prefix_of(const ReadResult& read) const {
    return std::span(read.entries).first(acknowledged.size());
  }

  std::vector<std::string> paths() {
    std::vector<std::string> all = list_segments(env, kDir).value();
    for (std::string& name : all) name.insert(0, std::string(kDir) + "/");
    return all;
  }
  std::vector<Frame> frames(const std::string& path) {
    std::vector<OpenSegment> segment(1);
    segment[0].file = env.open(path, base::OpenMode::kReadOnly, 0).value();
    LogReader reader(segment);
    std::vector<Frame> found;
    for (LogReader::Item item; reader.next(item).value();)
      found.push_back({item.offset, reader.last_valid_offset(), seal_in(item.record, item.offset).has_value()});
    return found;
  }
  std::string written() { return env.contents(paths().back()).substr(0, frames(paths().back()).back().end); }
  void zero(const std::string& path, std::uint64_t offset, std::size_t length) {
    env.plant(path, env.contents(path).replace(offset, length, length, '\0'));
  }

  FaultEnv env;
  Options options;
  std::unique_ptr<Wal> log;
  std::vector<raft::Entry> acknowledged;
};

/// Short and long ones, some with whole sectors of zeros, which etcd takes for the sign of a torn write.
std::vector<std::string> random_values(base::Random& random) {
  std::vector<std::string> values(1 + random.below(3));
  for (std::string& value : values) {
    value.resize(random.below(random.one_in(4) ? 1500 : 60));
    if (!random.one_in(3)) std::ranges::generate(value, [&] { return static_cast<char>(random.next()); });
  }
  return values;
}

/// Starts on copies of a killed member's log, each with one damage.
class DamagedCopies {
 public:
  explicit DamagedCopies(Member& member) : member_(member), paths_(member.paths()) {
    for (const std::string& path : paths_) intact_.push_back(member.env.contents(path));
    tail_ = member.frames(paths_.back());
  }

  void flip_each_bit_of_each_length_word() {
    for (std::size_t file = 0; file < paths_.size(); ++file) {
      for (const Frame& frame : member_.frames(paths_[file])) {
        for (std::uint64_t bit = 0; bit < 64; ++bit) {
          const std::uint64_t at = frame.offset + bit / 8;
          judge(file, at, std::string(1, static_cast<char>(intact_[file][at] ^ (1 << bit % 8))));
        }
      }
    }
  }
  void overwrite_each_sector(char filler) {
    for (std::size_t file = 0; file < paths_.size(); ++file)
      for (std::uint64_t at = 0; at < intact_[file].size(); at += kSectorSize)
        judge(file, at, std::string(std::min(kSectorSize, intact_[file].size() - at), filler));
  }

  int refused = 0;
  int served = 0;

 private:
  void judge(std::size_t file, std::uint64_t at, const std::string& bytes) {
    CAPTURE(file);
    CAPTURE(at);
    FaultEnv env;
    for (std::size_t i = 0; i < paths_.size(); ++i) env.plant(paths_[i], intact_[i]);
    const std::string damaged = std::string(intact_[file]).replace(at, bytes.size(), bytes);
    env.plant(paths_[file], damaged);
    const auto looked = read_all(env, kDir, {});
    const auto opened = Wal::open(env, kDir, {}, {}, member_.options);
    ++(opened ? served : refused);
    const bool is_sealed = file + 1 < paths_.size() || std::ranges::any_of(tail_, [&](const Frame& frame) {
                             return frame.is_seal && frame.offset >= at + bytes.size();
                           });
    if (!is_sealed) return;
    REQUIRE(looked.has_value() == opened.has_value());
    if (opened)
      REQUIRE(member_.has_all(opened->read));
    else
      REQUIRE(env.contents(paths_[file]) == damaged);
  }

  Member& member_;
  std::vector<std::string> paths_;
  std::vector<std::string> intact_;
  std::vector<Frame> tail_;
};

TEST_CASE("seals: after a flipped bit in a length word, or a lost sector, a log has all entries or is refused") {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    CAPTURE(seed);
    base::Random random(seed);
    Member member({.segment_size = 4096});
    for (std::uint64_t batch = 0; batch < 3 * seed - 2; ++batch) {
      REQUIRE(member.put(random_values(random)));
      if (random.one_in(3)) REQUIRE(member.log->seal());
      if (random.one_in(6)) REQUIRE(member.start());
    }
    if (seed % 3 != 0) REQUIRE(member.log->seal());
    DamagedCopies copies(member);
    copies.flip_each_bit_of_each_length_word();
    copies.overwrite_each_sector('\0');
    copies.overwrite_each_sector('\xa5');
    CHECK(copies.refused > copies.served);
    CHECK(copies.served > 0);
  }
}

TEST_CASE("seals: a power loss is no damage, whichever sectors it keeps, also if values are copies of logs") {
  Member other;
  for (int i = 0; i < 4; ++i) REQUIRE(other.put({"other"}));
  // The seal before the last batch begins at each position near the end of a sector.
  for (std::size_t filler = 190; filler < 260; filler += 8) {
    for (std::size_t mask = 0, pieces = 1; mask < std::size_t{1} << pieces; ++mask) {
      CAPTURE(filler);
      CAPTURE(mask);
      Member member;
      REQUIRE(member.put({std::string(filler, 'x')}));
      if (filler % 16 < 8) REQUIRE(member.log->seal());
      pieces = member.put_unsynced({member.written(), other.written(), "x" + member.written()});
      REQUIRE(pieces >= 4);
      member.env.crash([&](std::size_t piece) { return (mask >> piece & 1) != 0; });
      const auto read = member.start();
      REQUIRE_MESSAGE(read, read.error().message());
      REQUIRE(member.has_all(*read));
    }
  }
}

TEST_CASE("seals: what earlier crashes have left is never taken for damage") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    base::Random random(seed);
    Member member({.segment_size = 8192}, seed);
    for (int life = 0; life < 12; ++life) {
      for (std::uint64_t n = random.below(3); n > 0; --n) REQUIRE(member.put(random_values(random)));
      if (random.one_in(2)) REQUIRE(member.log->seal());
      if (random.one_in(2)) member.put_unsynced({member.written().substr(0, 3000), "last"});
      if (random.one_in(3))
        member.env.kill();
      else
        member.env.crash(FaultEnv::Loss::kRandom);
      const auto read = member.start();
      REQUIRE_MESSAGE(read, read.error().message());
      REQUIRE(member.has_all(*read));
      member.acknowledged = read->entries;
    }
  }
}

TEST_CASE("seals: they cost no sync, and no write while entries keep coming") {
  Member member;
  std::string calls;
  member.env.on_call = [&](FaultEnv::Call call, const std::string& /*path*/) {
    calls += call == FaultEnv::Call::kWrite ? 'w' : call == FaultEnv::Call::kSyncData ? 's' : '?';
    return std::optional<std::errc>();
  };
  for (int i = 0; i < 3; ++i) REQUIRE(member.put({"value"}));
  CHECK(member.log->needs_seal());
  for (int i = 0; i < 2; ++i) REQUIRE(member.log->seal());
  CHECK_FALSE(member.log->needs_seal());
  REQUIRE(member.put({"value"}));
  REQUIRE(member.log->close());
  CHECK(calls == "wswswswwsws");
  member.env.on_call = nullptr;
  const std::vector<Frame> frames = member.frames(member.paths().back());
  CHECK(std::ranges::count(frames, true, &Frame::is_seal) == 6);
  CHECK(frames.back().is_seal);
  CHECK(frames.back().end - frames.back().offset == 40);
}

TEST_CASE("seals: a start seals what it has read and synced, once") {
  Member member;
  REQUIRE(member.put({"value"}));
  REQUIRE(member.start());
  CHECK(member.log->needs_seal());
  REQUIRE(member.log->seal());
  const std::string sealed = member.written();
  REQUIRE(member.start());
  REQUIRE(member.log->close());
  CHECK(member.written() == sealed);
}

TEST_CASE("seals: without syncs there are none, and a log without them goes on in a new segment") {
  Member member({.segment_size = 1 << 16, .unsafe_no_fsync = true});
  REQUIRE(member.put({"value"}));
  REQUIRE(member.start());
  REQUIRE(member.log->close());
  REQUIRE(member.paths().size() == 1);
  CHECK(std::ranges::none_of(member.frames(member.paths().back()), &Frame::is_seal));

  member.options.unsafe_no_fsync = false;
  SUBCASE("with room") {}
  SUBCASE("after a start without room") {
    member.env.on_call = [](FaultEnv::Call call, const std::string& path) {
      const bool is_new = call == FaultEnv::Call::kAllocate && path.ends_with(".tmp");
      return is_new ? std::optional(std::errc::no_space_on_device) : std::nullopt;
    };
    REQUIRE(member.start());
    REQUIRE(member.put({"value"}));
    member.env.on_call = nullptr;
    CHECK(member.paths().size() == 1);
  }
  for (int starts = 0; starts < 2; ++starts) {
    CHECK(member.has_all(member.start().value()));
    CHECK(member.paths().size() == 2);
    REQUIRE(member.put({"value"}));
  }
  member.zero(member.paths().back(), member.frames(member.paths().back())[4].offset, kLengthWordSize);
  CHECK(member.start().error().code == Errc::kLogEndsEarly);
}

TEST_CASE("seals: records of a program that writes none are protected by the next seal") {
  Member member;
  REQUIRE(member.put({"ours"}));
  member.options.unsafe_no_fsync = true;
  REQUIRE(member.start());
  const std::uint64_t theirs = member.log->tail_offset();
  REQUIRE(member.put({"theirs"}));
  member.options.unsafe_no_fsync = false;
  CHECK(member.has_all(member.start().value()));
  REQUIRE(member.log->seal());
  REQUIRE(member.paths().size() == 1);
  member.zero(member.paths().back(), theirs, kLengthWordSize);
  CHECK(member.start().error().code == Errc::kLogEndsEarly);
}

TEST_CASE("seals: a crc record with wrong data is no seal, and no damage") {
  for (std::size_t byte = 0; byte < kSealSize; ++byte) {
    CAPTURE(byte);
    Member member;
    REQUIRE(member.put({"value"}));
    REQUIRE(member.log->close());
    const std::string path = member.paths().back();
    const std::vector<Frame> frames = member.frames(path);
    std::string bytes = member.env.contents(path);
    bytes[14 + byte] ^= 1;  // in the first seal
    member.env.plant(path, bytes);
    // The second seal also tells the secret.
    member.zero(path, frames[4].offset, kLengthWordSize);
    CHECK(member.start().error().code == Errc::kLogEndsEarly);
    member.env.plant(path, bytes);
    CHECK(member.has_all(member.start().value()));
    CHECK(member.paths().size() == 2);
  }
}

TEST_CASE("seals: the refusal says where the damage is, and the operator can overrule it") {
  Member member;
  for (const char* value : {"kept", "hit", "lost"}) REQUIRE(member.put({value}));
  REQUIRE(member.log->close());
  const std::string path = member.paths().back();
  const std::vector<Frame> frames = member.frames(path);
  member.zero(path, frames[7].offset, kLengthWordSize);
  const std::string damaged = member.env.contents(path);

  const std::string message = member.start().error().message();
  for (const std::string& part : {path + "' at position: " + std::to_string(frames[7].offset),
                                  "synced up to byte " + std::to_string(frames.back().offset),
                                  std::string("after entry 1"), std::string("--force-truncate-wal")})
    CHECK_MESSAGE(message.contains(part), message);
  CHECK(find_start(member.env, kDir, 0).error().code == Errc::kLogEndsEarly);
  CHECK(repair(member.env, kDir).error().code == Errc::kLogEndsEarly);

  CHECK(member.start({.force = true}).value().entries.size() == 1);
  CHECK(member.env.contents(path + ".broken") == damaged);
  // The seals that were cut off do not come back.
  member.env.crash(FaultEnv::Loss::kAll);
  CHECK(member.start().value().entries.size() == 1);
}

TEST_CASE("seals: a member that writes while its log is read has no damage") {
  Member member;
  REQUIRE(member.put({"first"}));
  const auto segments = open_segments(member.env, kDir, {segment_name({0, 0})}, base::OpenMode::kReadOnly).value();
  LogReader reader(segments);
  LogReader::Item item;
  REQUIRE(reader.next(item).value());  // it has now buffered the zeros after the first entry
  REQUIRE(member.put({"second"}));
  REQUIRE(member.log->seal());
  while (reader.next(item).value()) continue;
  CHECK(reader.last_valid_offset() == member.log->tail_offset());
}

TEST_CASE("seals: one is found at any distance, and the search skips preallocated space") {
  Member member(Options{});
  REQUIRE(member.log->seal());
  const std::uint64_t end = member.log->tail_offset();
  const auto file = member.env.open(member.paths().back(), base::OpenMode::kReadWrite, 0).value();
  SegmentBytes bytes = SegmentBytes::of(*file, kSegmentSize);
  std::size_t read = 0;
  bytes.read_at = [&](std::uint64_t offset, char* out, std::size_t length) {
    read += length;
    return file->read_at(offset, out, length);
  };
  CHECK_FALSE(find_damage(bytes, end).value());
  CHECK(read < 8192);

  const std::uint64_t secret = base::get_le64(member.written().data() + 14);
  for (std::uint64_t at = end + (1 << 18) - 48; at < end + (1 << 18) + 8; at += 4) {
    CAPTURE(at);
    const auto is_found = [&](const Seal& seal) {
      REQUIRE(file->write_at(at + 16, encode_seal(seal)));
      const std::optional<Damage> damage = find_damage(bytes, end).value();
      return damage && damage->synced_to == at;
    };
    const auto offset = static_cast<std::uint32_t>(at);
    CHECK(is_found({secret, 0, offset}));
    CHECK_FALSE(is_found({secret + 1, 0, offset}));
    CHECK_FALSE(is_found({secret, 1, offset}));
    CHECK_FALSE(is_found({secret, 0, offset - 8}));
  }
}

}  // namespace
}  // namespace etcdpp::wal
