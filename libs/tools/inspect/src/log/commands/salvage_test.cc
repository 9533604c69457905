#include <doctest/doctest.h>

#include <algorithm>
#include <set>

#include <etcdpp/base/random.h>
#include <etcdpp/inspect/log/dump.h>
#include <etcdpp/inspect/log/errc.h>
#include <etcdpp/wal/wal.h>
#include <support/fault_env.h>

#include "log/walk/frame_walker.h"
#include "log/walk/log_walker.h"

using namespace etcdpp;
using test::FaultEnv;
using inspect::log::Ending;

namespace {

const std::string kDir = "/d/member/wal";
const wal::Metadata kOwner{0xe860b7bb8b36dbde, 0x3f42573304abdde};
const raft::ConfState kAlone{{kOwner.node_id}, {}, {}, {}, false};

struct Frame {
  std::string file;
  std::uint64_t offset;
  std::uint64_t size;
  std::int64_t type;
  std::uint64_t index;  // only entries have one
  std::string payload;
};

std::vector<Frame> frames_of(FaultEnv& env, const std::string& directory) {
  std::vector<Frame> frames;
  const auto logs = inspect::log::find_logs(env, std::span(&directory, 1));
  REQUIRE_MESSAGE(logs, logs.error().message());
  const inspect::log::DumpHooks none;
  inspect::log::LogWalker walker(env, logs->front(), none);
  while (walker.next().value()) {
    const inspect::log::FoundFrame& frame = walker.frame();
    if (frame.broken()) continue;
    frames.push_back({walker.path(), frame.offset, 8 + frame.length.length + frame.length.padding, frame.record.type,
                      walker.entry() ? walker.entry()->index : 0, std::string(frame.record.data)});
  }
  return frames;
}

// Writes a log of several small segments, with a snapshot marker and values of all sizes.
void make_log(FaultEnv& env, base::Random& random) {
  REQUIRE(env.make_directories("/d/member"));
  wal::Options options;
  options.segment_size = 5000;
  auto log = wal::Wal::create(env, kDir, kOwner, options).value();
  raft::Index index = 0;
  for (int round = 0; round < 40; ++round) {
    std::vector<raft::Entry> batch;
    for (std::uint64_t i = 0; i < 1 + random.below(3); ++i) {
      ++index;
      std::string data(random.below(4) == 0 ? random.below(1500) : random.below(80), '\0');
      for (char& c : data) c = static_cast<char>(random.next());
      batch.push_back({raft::EntryType::kNormal, 1 + index / 30, index, base::SharedBytes(data)});
    }
    REQUIRE(log->save({1 + index / 30, kOwner.node_id, index}, batch));
    if (round == 20) REQUIRE(log->save_snapshot({index, 1 + index / 30, kAlone}));
  }
  REQUIRE(log->close());
}

std::pair<Ending, std::string> salvage(FaultEnv& env, const std::string& target, bool json = false) {
  std::string text;
  const auto ending = inspect::log::salvage(env, std::span(&kDir, 1), target, {.json = json}, {}, [&](base::BytesView piece) {
    text += piece;
    return true;
  });
  REQUIRE_MESSAGE(ending, ending.error().message());
  return {*ending, text};
}

Ending verify(FaultEnv& env, const std::string& path, std::string* text = nullptr) {
  const auto ending = inspect::log::verify(env, std::span(&path, 1), {}, {}, [&](base::BytesView piece) {
    if (text) *text += piece;
    return true;
  });
  REQUIRE_MESSAGE(ending, ending.error().message());
  return *ending;
}

void harm(std::string& bytes, const Frame& frame, base::Random& random) {
  const auto at = static_cast<std::size_t>(frame.offset);
  const auto size = static_cast<std::size_t>(frame.size);
  const auto flip = [&](std::size_t place) { bytes[place] = static_cast<char>(bytes[place] ^ static_cast<char>(1 << random.below(8))); };
  switch (random.below(8)) {
    case 0: flip(at + 8 + random.below(size - 8)); break;                    // a byte of the record or its padding
    case 1: flip(at + random.below(8)); break;                               // a byte of the length word
    case 2: std::fill_n(bytes.begin() + static_cast<std::ptrdiff_t>(at), 8, '\0'); break;   // no length word at all
    case 3: std::fill_n(bytes.begin() + static_cast<std::ptrdiff_t>(at), size, '\0'); break;  // nothing is left
    case 4: std::fill_n(bytes.begin() + static_cast<std::ptrdiff_t>(at + 8), size - 8, '\0'); break;
    case 5:  // random bytes over the whole frame
      for (std::size_t i = 0; i < size; ++i) bytes[at + i] = static_cast<char>(random.next());
      break;
    case 6:  // random bytes over the length word and the beginning of the record
      for (std::size_t i = 0; i < std::min<std::size_t>(size, 20); ++i) bytes[at + i] = static_cast<char>(random.next());
      break;
    default: flip(at + 8 + random.below(std::min<std::size_t>(size - 8, 12)));  // type, checksum, length
  }
}

}  // namespace

TEST_CASE("salvage: of a log with k damaged frames, all others come back") {
  std::uint64_t lost = 0;
  for (std::uint64_t seed = 1; seed <= 600; ++seed) {
    CAPTURE(seed);
    base::Random random(seed);
    FaultEnv env;
    make_log(env, random);
    const std::vector<Frame> frames = frames_of(env, kDir);
    std::set<std::size_t> harmed;
    const std::uint64_t k = seed % 9;
    while (harmed.size() < k) harmed.insert(random.below(frames.size()));
    for (const std::size_t i : harmed) {
      std::string bytes = env.contents(frames[i].file);
      harm(bytes, frames[i], random);
      env.plant(frames[i].file, bytes);
    }
    const std::string target = "/saved";
    const auto [ending, text] = salvage(env, target);
    if (k == 0) CHECK(ending == Ending::kIntact);

    // The entries are in order, and each has its own bytes.
    const std::vector<Frame> saved = frames_of(env, target);
    auto at = saved.begin();
    for (std::size_t i = 0; i < frames.size(); ++i) {
      const Frame& frame = frames[i];
      if (frame.type == 1 || frame.type == 4) continue;  // every segment has these anyway, see below
      const auto found = std::find_if(at, saved.end(), [&](const Frame& s) { return s.type == frame.type && s.payload == frame.payload; });
      if (harmed.contains(i)) {
        if (found == saved.end()) ++lost;
        continue;
      }
      CAPTURE(i);
      CAPTURE(text);
      REQUIRE(found != saved.end());
      at = std::next(found);
    }
    // Nothing was invented except a marker for each gap. A damaged record is saved only if there is other damage close
    // before it: if two checksums do not agree, nothing tells which of them is wrong.
    std::size_t hidden = 0;
    for (const std::size_t i : harmed) hidden += harmed.contains(i - 1) || harmed.contains(i - 2) ? 1 : 0;
    std::size_t strange = 0;
    for (const Frame& frame : saved) {
      if (frame.type != 2 && frame.type != 3) continue;
      if (std::none_of(frames.begin(), frames.end(), [&](const Frame& f) { return f.type == frame.type && f.payload == frame.payload; })) ++strange;
    }
    CHECK(strange <= hidden + (text.find("missing") == std::string::npos ? 0 : 1));
    // At least one of several segments tells whose log it is.
    CHECK(wal::read_metadata(env, target).value() == kOwner);
    std::string said;
    const Ending verdict = verify(env, target, &said);
    CAPTURE(said);
    CHECK((verdict == Ending::kIntact || (verdict == Ending::kContradiction && strange > 0)));
    const auto markers = wal::valid_snapshots(env, target);
    REQUIRE_MESSAGE(markers, markers.error().message());
    REQUIRE(!markers->empty());
    const auto opened = wal::Wal::open(env, target, markers->back(), {.consistent_index = markers->back().index});
    REQUIRE_MESSAGE(opened, opened.error().message());
  }
  CHECK(lost > 100);
}

TEST_CASE("salvage: a whole log comes back record for record, but for its seals") {
  base::Random random(3);
  FaultEnv env;
  make_log(env, random);
  CHECK(salvage(env, "/saved").first == Ending::kIntact);
  CHECK(env.list("/saved").value() == env.list(kDir).value());
  const auto records = [&](const std::string& directory) {
    std::vector<std::string> found;
    for (const Frame& frame : frames_of(env, directory))
      if (frame.type != 4) found.push_back(frame.file.substr(directory.size()) + std::to_string(frame.type) + frame.payload);
    return found;
  };
  CHECK(records("/saved") == records(kDir));
}

TEST_CASE("salvage: records that only a seal tells of are reported as lost") {
  base::Random random(3);
  FaultEnv env;
  make_log(env, random);
  const std::vector<Frame> frames = frames_of(env, kDir);
  const Frame& seal = frames.back();
  const Frame& state = frames[frames.size() - 2];
  env.plant(seal.file, env.contents(seal.file).replace(state.offset, state.size, state.size, '\0'));
  const auto [ending, text] = salvage(env, "/saved");
  CHECK(ending == Ending::kDamaged);
  CHECK(text.contains("lost     the frame at byte " + std::to_string(state.offset)));
  CHECK(text.contains("synced up to byte " + std::to_string(seal.offset)));
}

TEST_CASE("salvage: a missing segment, and data behind a zeroed page") {
  base::Random random(4);
  FaultEnv env;
  make_log(env, random);
  const auto names = env.list(kDir).value();
  REQUIRE(names.size() > 3);
  const auto before = frames_of(env, kDir);
  REQUIRE(env.remove(kDir + "/" + names[2]));
  std::string bytes = env.contents(kDir + "/" + names[3]);
  std::fill_n(bytes.begin() + 1024, 512, '\0');
  env.plant(kDir + "/" + names[3], bytes);
  CHECK(verify(env, kDir) == Ending::kDamaged);
  const auto [ending, text] = salvage(env, "/saved");
  CHECK(ending == Ending::kDamaged);
  CHECK(text.find("missing  entries") != std::string::npos);
  CHECK(verify(env, "/saved") == Ending::kIntact);
  CHECK(frames_of(env, "/saved").back().payload == before[before.size() - 2].payload);  // the last frame was a seal
}

TEST_CASE("salvage: writes into a new directory only, and leaves the log as it is") {
  base::Random random(5);
  FaultEnv env;
  make_log(env, random);
  std::vector<std::string> written;
  env.on_call = [&](FaultEnv::Call call, const std::string& path) -> std::optional<std::errc> {
    if (call != FaultEnv::Call::kRead && call != FaultEnv::Call::kOpen) written.push_back(path);
    return {};
  };
  salvage(env, "/saved/");
  env.on_call = nullptr;
  CHECK(!written.empty());
  for (const std::string& path : written) CHECK((path == "/" || path.starts_with("/saved")));
  const auto again = inspect::log::salvage(env, std::span(&kDir, 1), "/saved", {}, {}, [](base::BytesView) { return true; });
  CHECK(again.error().code == inspect::log::Errc::kTargetExists);
}
