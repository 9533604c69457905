// Reads logs and snapshot files that a real etcd wrote, intact and damaged. The results are compared with those
// of etcd's decoder and server.

#include <doctest/doctest.h>

#include <cstdio>
#include <filesystem>
#include <fstream>

#include <etcdpp/base/crc32c.h>
#include <etcdpp/proto/raft_codec.h>
#include <etcdpp/wal/snapshot_file.h>
#include <etcdpp/wal/wal.h>
#include <support/recorded_sample.h>

#include "log_reader.h"

using namespace etcdpp;
using wal::Errc;

namespace {

// A sample unpacked into a directory of its own.
class Sample {
 public:
  explicit Sample(const std::string& archive) { test::unpack_sample(folder_.path(), archive); }
  std::string wal() const { return folder_ / "member/wal"; }
  std::string snap() const { return folder_ / "member/snap"; }

 private:
  test::Folder folder_;
};

std::uint64_t history_number(const std::string& name) { return test::sample_number("history", name); }

std::string text(const char* format, auto... values) {
  char buffer[128];
  std::snprintf(buffer, sizeof buffer, format, values...);
  return buffer;
}

// One line per record, as etcd's decoder prints it.
std::string describe(const wal::LogReader::Item& item) {
  std::string fields;
  const auto u = [](std::uint64_t n) { return static_cast<unsigned long long>(n); };
  if (item.record.type == 1) {
    const auto owner = wal::decode_metadata(item.record.data).value();
    fields = text("NodeID=%llx ClusterID=%llx", u(owner.node_id), u(owner.cluster_id));
  } else if (item.record.type == 2) {
    const auto entry = proto::decode_entry(item.record.data).value();
    const bool has_type = item.record.data.starts_with('\x08');
    fields = text("Term=%llu Index=%llu Type=", u(entry.term), u(entry.index)) +
             (has_type ? std::to_string(static_cast<int>(entry.type)) : "absent(0)") + " Data=" + base::hex(entry.data.view());
  } else if (item.record.type == 3) {
    const auto state = proto::decode_hard_state(item.record.data).value();
    fields = text("Term=%llu Vote=%llx Commit=%llu", u(state.term), u(state.vote), u(state.commit));
  } else if (item.record.type == 5) {
    const auto marker = wal::decode_marker(item.record.data).value();
    fields = text("Index=%llu Term=%llu ConfState=", u(marker.index), u(marker.term)) +
             (marker.conf_state ? base::hex(base::BytesView(proto::encode_conf_state(*marker.conf_state))) : "");
  }
  const std::size_t bare = wal::frame_size(static_cast<wal::RecordType>(item.record.type), item.record.crc, item.record.data.size());
  std::size_t record = 2 + proto::varint_size(static_cast<std::uint64_t>(item.record.type)) + proto::varint_size(item.record.crc);
  if (item.record.type != 4) record += 1 + proto::varint_size(item.record.data.size()) + item.record.data.size();
  return text("@%-8llu %-8s crc=%08x pad=%zu ", u(item.offset), wal::record_type_name(item.record.type).c_str(), item.record.crc, bare - 8 - record) + fields;
}

}  // namespace

TEST_CASE("samples: every record of etcd's logs is what etcd's decoder says") {
  for (const std::string folder : {"history", "auth-downgrade"}) {
    const Sample sample(folder + "/datadir.tar.gz");
    std::ifstream expected(test::sample_path(folder + "/wal-records.txt"));
    base::Env& env = base::posix_env();
    const auto names = wal::list_segments(env, sample.wal()).value();
    const auto segments = wal::open_segments(env, sample.wal(), names, base::OpenMode::kReadOnly).value();
    wal::LogReader reader(segments);
    std::string line;
    int records = 0;
    for (wal::LogReader::Item item; reader.next(item).value(); ++records) {
      REQUIRE(std::getline(expected, line));
      CHECK(describe(item) == line);
    }
    REQUIRE(std::getline(expected, line));
    CHECK(line == "EOF: " + std::to_string(records) + " records, chain ok");
  }
}

TEST_CASE("samples: etcd's log, framed again from its payloads, is the same bytes") {
  const Sample sample("history/datadir.tar.gz");
  base::Env& env = base::posix_env();
  const auto names = wal::list_segments(env, sample.wal()).value();
  const auto segments = wal::open_segments(env, sample.wal(), names, base::OpenMode::kReadOnly).value();
  wal::LogReader reader(segments);
  std::string again;
  std::uint32_t crc = 0;
  for (wal::LogReader::Item item; reader.next(item).value();) {
    const auto type = static_cast<wal::RecordType>(item.record.type);
    crc = base::crc32c(crc, item.record.data);
    std::string frame(wal::frame_size(type, crc, item.record.data.size()), '\0');
    char* at = frame.data() + wal::kLengthWordSize;
    at = proto::put_varint_field(at, 1, static_cast<std::uint64_t>(type));
    at = proto::put_varint_field(at, 2, crc);
    if (type != wal::RecordType::kCrc) {
      at = proto::put_length_field(at, 3, item.record.data.size());
      at = std::copy(item.record.data.begin(), item.record.data.end(), at);
    }
    base::put_le64(frame.data(), wal::encode_length_word(static_cast<std::uint64_t>(at - frame.data()) - wal::kLengthWordSize));
    again += frame;
  }
  const std::string bytes = test::slurp(sample.wal() + "/" + names[0]);
  CHECK(again == bytes.substr(0, again.size()));
  CHECK(bytes.find_first_not_of('\0', again.size()) == std::string::npos);
}

TEST_CASE("samples: what etcd saved, saved by us, differs by the entry types that etcd leaves out") {
  // The same log with the types written out, made by etcd's encoder.
  const Sample sample("history/wal-explicit-type.tar.gz");
  base::Env& env = base::posix_env();
  const auto names = wal::list_segments(env, sample.wal()).value();
  const auto segments = wal::open_segments(env, sample.wal(), names, base::OpenMode::kReadOnly).value();
  wal::LogReader reader(segments);
  const std::string ours = sample.wal() + "-ours";
  std::unique_ptr<wal::Wal> log;
  wal::LogReader::Item item;
  while (reader.next(item).value()) {
    const auto type = static_cast<wal::RecordType>(item.record.type);
    if (type == wal::RecordType::kMetadata) {
      log = wal::Wal::create(env, ours, wal::decode_metadata(item.record.data).value(), {.unsafe_no_fsync = true}).value();  // so without seals
    } else if (type == wal::RecordType::kEntry) {
      const auto entry = proto::decode_entry(item.record.data).value();
      REQUIRE(log->append({}, std::span(&entry, 1)));
    } else if (type == wal::RecordType::kState) {
      REQUIRE(log->append(proto::decode_hard_state(item.record.data).value(), {}));
    } else if (type == wal::RecordType::kSnapshot) {
      const auto marker = wal::decode_marker(item.record.data).value();
      if (marker.index > 0) REQUIRE(log->save_snapshot(marker));
    }
  }
  REQUIRE(log->close());
  CHECK(test::slurp(ours + "/" + names[0]) == test::slurp(sample.wal() + "/" + names[0]));
}

TEST_CASE("samples: etcd's data directory opens from its newest marker") {
  const Sample sample("history/datadir.tar.gz");
  base::Env& env = base::posix_env();
  const auto markers = wal::valid_snapshots(env, sample.wal());
  REQUIRE(markers);
  REQUIRE(markers->size() == 3);
  CHECK(markers->back().index == 202);
  auto opened = wal::Wal::open(env, sample.wal(), markers->back(), {.consistent_index = history_number("last_index")});
  REQUIRE_MESSAGE(opened, opened.error().message());
  CHECK(opened->read.metadata == wal::Metadata{history_number("member_id"), history_number("cluster_id")});
  CHECK(opened->read.entries.front().index == 203);
  CHECK(opened->read.entries.back().index == history_number("last_index"));
  CHECK(opened->read.hard_state.commit == history_number("last_index"));
}

TEST_CASE("samples: damaged logs start, are repaired or are refused as by etcd") {
  struct Case {
    const char* name;
    Errc refused;  // 0: starts
  };
  const Case cases[] = {
      {"intact", Errc{}},
      {"torn-zero-sectors", Errc{}},
      {"torn-hole-sector-mid-record", Errc{}},
      {"torn-truncated", Errc{}},
      {"torn-short-length", Errc{}},
      {"torn-length-only", Errc{}},
      {"torn-length-too-big", Errc{}},
      {"garbage-after-tail", Errc{}},
      {"garbage-beyond-zero-gap", Errc{}},
      {"zero-length-mid", Errc{}},
      {"crc-last-entry", Errc::kCrcMismatch},
      {"crc-mid", Errc::kCrcMismatch},
      {"badproto-last", Errc::kBadRecord},
  };
  base::Env& env = base::posix_env();
  for (const Case& each : cases) {
    CAPTURE(std::string(each.name));
    const Sample sample(std::string("wal-damage/") + each.name + ".tar.gz");
    const auto markers = wal::valid_snapshots(env, sample.wal());
    auto opened = wal::Wal::open(env, sample.wal(), {});
    const auto in_etcd = [&](const std::string& what) { return test::sample_number("wal-damage", each.name + ("." + what)); };
    CHECK(opened.has_value() == (in_etcd("starts") == 1));
    if (each.refused != Errc{}) {
      REQUIRE(!opened);
      CHECK(opened.error().code == each.refused);
      CHECK(opened.error().message().find("position: " + std::to_string(in_etcd("valid_bytes"))) != std::string::npos);
      CHECK(!markers);  // etcd's boot fails here already
      continue;
    }
    REQUIRE_MESSAGE(opened, opened.error().message());
    CHECK(markers.value().back().index == 0);
    const bool repaired = in_etcd("repairs") == 1;
    CHECK(opened->read.repaired == repaired);
    CHECK(opened->read.entries.back().index == in_etcd("last_index"));
    const std::string path = sample.wal() + "/" + wal::segment_name({0, 0});
    CHECK(std::filesystem::exists(path + ".broken") == repaired);
    if (repaired) CHECK(std::filesystem::file_size(path) == in_etcd("valid_bytes"));
  }
}

TEST_CASE("samples: what etcd starts with and has lost is refused when the database knows better") {
  base::Env& env = base::posix_env();
  const Sample sample("wal-damage/zero-length-mid.tar.gz");
  const auto opened = wal::Wal::open(env, sample.wal(), {}, {.consistent_index = 18});
  REQUIRE(!opened);
  CHECK(opened.error().code == Errc::kLogEndsEarly);
  const std::uint64_t position = test::sample_number("wal-damage", "zero-length-mid.valid_bytes");
  CHECK(opened.error().message().find("position: " + std::to_string(position)) != std::string::npos);
}

TEST_CASE("samples: etcd's snapshot files read, and made from the membership are the same bytes") {
  const Sample sample("history/datadir.tar.gz");
  base::Env& env = base::posix_env();
  const auto names = wal::list_snapshot_files(env, sample.snap()).value();
  REQUIRE(names == std::vector<std::string>{"0000000000000002-00000000000000ca.snap", "0000000000000002-0000000000000065.snap"});
  const std::vector<wal::MemberRecord> members = {
      {history_number("member_id"), {"http://127.0.0.1:24011"}, false, "s1", {"http://127.0.0.1:24010"}}};
  const std::vector<std::uint64_t> removed = {history_number("removed_member")};
  const std::string ours = sample.snap() + "-ours";
  REQUIRE(env.make_directories(ours));
  for (const std::string& name : names) {
    auto snapshot = wal::read_snapshot_file(env, sample.snap() + "/" + name);
    REQUIRE(snapshot);
    CHECK(snapshot->metadata.index == wal::parse_snapshot_file_name(name)->index);
    CHECK(snapshot->metadata.conf_state.voters == std::vector<raft::NodeId>{history_number("member_id")});
    const bool removal = snapshot->metadata.index >= history_number("removal_index");
    const base::Bytes document = wal::encode_store_document(members, removal ? std::span(removed) : std::span<const std::uint64_t>(), "3.7.0");
    CHECK(snapshot->data.view() == document);
    snapshot->data = base::SharedBytes(document);
    REQUIRE(wal::write_snapshot_file(env, ours, *snapshot));
    CHECK(test::slurp(ours + "/" + name) == test::slurp(sample.snap() + "/" + name));
  }
}
