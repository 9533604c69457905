#include <etcdpp/archive/shipper.h>

#include <doctest/doctest.h>

#include <map>

#include <etcdpp/archive/reader.h>
#include <etcdpp/archive/time_journal.h>
#include <etcdpp/base/random.h>
#include <etcdpp/wal/wal.h>
#include <support/fault_env.h>
#include <support/recorded_sample.h>

#include "chunk.h"

namespace etcdpp::archive {
namespace {

using Requests = std::map<std::uint64_t, std::uint64_t>;

/// A member without a database, whose segments are full after a few entries.
struct Archiving {
  Archiving() {
    begin_log();
    restart();
  }

  void begin_log() {
    log.reset();
    REQUIRE(disk.remove_tree(writer.log_directory));
    log = wal::Wal::create(disk, writer.log_directory, {1, 2}, {.segment_size = 1000}).value();
    applied = {};
    last = 0;
  }

  void restart() {
    ++writer.id;
    maintenance.emplace(Maintenance::Ports{
        .writer = writer,
        .store = *store,
        .export_database = [](std::uint64_t) { return base::errno_error(ENOENT, "a database"); },
        .pace = {},
        .chunks_to_join = 4,
    });
    shipper.emplace(Shipper::Ports{
        .writer = writer,
        .store = *store,
        .maintenance = *maintenance,
        .timeline =
            [this](const std::optional<Timeline>& ended) {
              return timeline = ended ? Timeline{.id = ended->id + 1} : timeline;
            },
        .applied = [this](std::uint64_t) { return applied; },
        .beginning = [] { return 0; },
        .chunk_bytes = 500,
    });
    shipper->recover(TimeJournal(writer).load());
    shipper->note(applied);
  }

  /// The hard states never tell what is committed.
  void append(std::uint64_t count) {
    for (; count > 0; --count) {
      written[++last] = ++requests;
      terms[last] = term;
      std::string data = "\xa2\x06\x03\x08";
      data += {static_cast<char>(requests | 0x80U), static_cast<char>(requests >> 7U)};
      const raft::Entry entry{raft::EntryType::kNormal, term, last, base::SharedBytes(data + std::string(100, 'x'))};
      REQUIRE(log->save({term, 1, 0}, {&entry, 1}));
    }
  }

  void apply(std::uint64_t index) {
    for (std::uint64_t next = applied.index + 1; next <= index; ++next) committed[next] = written[next];
    clock.advance(std::chrono::seconds(1));
    applied = {{clock.wall_milliseconds(), index, 1}, terms[index], clock.now()};
    shipper->note(applied);
  }

  void write(std::uint64_t count) {
    append(count);
    apply(last);
  }

  void mark_snapshot(std::uint64_t index, std::uint64_t of_term) const {
    REQUIRE(log->save_snapshot({index, of_term, raft::ConfState{}}));
  }

  Reader reader() {
    Reader opened(disk, {}, progress);
    REQUIRE(opened.add(objects::open_store(folder / "archive").value()));
    return opened;
  }

  /// What a restore gets from the latest timeline.
  Requests fetched() {
    Reader opened = reader();
    REQUIRE(disk.remove_tree("/scratch"));
    const auto directories = opened.fetch(opened.timelines().back(), {0, last}, "/scratch").value();
    CHECK(opened.faults().empty());
    Requests found;
    for (const std::string& directory : directories) {
      const std::string path = directory + "/" + disk.list(directory).value().at(0);
      wal::SegmentReader segment(disk.open(path, base::OpenMode::kReadOnly).value(), {});
      while (const auto record = segment.next().value())
        if (is_of_type(*record, wal::RecordType::kEntry))
          found[head_of(record->data).index] = head_of(record->data).request();
    }
    return found;
  }

  test::FaultEnv faulty;
  base::Env& disk = faulty;
  test::Folder folder;
  base::ManualClock clock;
  base::ProgressBar progress;
  Writer writer{disk, clock, base::null_logger(), "/wal", 1};
  bool away = false;
  std::unique_ptr<objects::Store> store =
      objects::open_store(folder / "archive", {.cancelled = [this] { return away; }}).value();
  std::unique_ptr<wal::Wal> log;
  std::optional<Maintenance> maintenance;
  std::optional<Shipper> shipper;
  Timeline timeline;
  Applied applied;
  std::uint64_t last = 0, term = 1, requests = 0;
  Requests written, committed, terms;
};

}  // namespace

TEST_CASE("maintenance: a member with wrong keys marks its base snapshots since the last match") {
  Archiving member;
  member.write(9);
  REQUIRE(member.shipper->step());
  const auto put_snapshot = [&member](std::uint64_t member_id, std::uint64_t index, std::int64_t revision) {
    const auto sink =
        member.store->put(path_of(member.timeline, {.end = {0, index, revision}, .member_id = member_id})).value();
    REQUIRE(sink->write("x"));
    REQUIRE(sink->finish());
  };
  put_snapshot(1, 3, 2);
  put_snapshot(1, 4, 3);
  put_snapshot(1, 5, 3);
  put_snapshot(2, 6, 4);
  put_snapshot(1, 7, 5);
  member.maintenance->distrust({.revision = 3, .index = 4});
  REQUIRE(member.maintenance->step());

  Reader reader = member.reader();
  CHECK(reader.faults().size() == 2);
  CHECK(reader.timelines().back().snapshot_for(5)->end.index == 4);
  CHECK(reader.timelines().back().snapshot_for(9)->end.index == 6);
  const Folder folder{member.writer, *member.store, member.timeline};
  CHECK(folder.listing()->snapshots.size() == 3);
}

TEST_CASE("shipper: only committed entries are archived, whatever was replaced in the log") {
  for (std::uint64_t seed = 0; seed < 24; ++seed) {
    CAPTURE(seed);
    base::Random random(seed);
    Archiving member;
    const bool gets_snapshots = seed % 2 == 1;
    for (int step = 0; step < 25; ++step) {
      member.append(random.below(6));
      const auto any_open_entry = [&] {
        return member.applied.index + random.below(member.last - member.applied.index + 1);
      };
      member.apply(any_open_entry());
      if (random.one_in(4)) {
        ++member.term;
        member.last = any_open_entry();
        member.append(1);
      } else if (gets_snapshots && random.one_in(6)) {
        member.applied.index = member.last = any_open_entry() + 1 + random.below(3);
        member.mark_snapshot(member.last, member.terms[member.last] = ++member.term);
        member.apply(member.last);
      } else if (member.applied.index > 0 && random.one_in(6)) {
        member.mark_snapshot(member.applied.index, member.applied.term);
      }
      if (random.one_in(10)) member.restart();
      member.away = random.one_in(4);
      if (random.one_in(3)) REQUIRE((member.shipper->step().has_value() || member.away));
    }
    member.away = false;
    member.write(1);
    member.append(2);
    REQUIRE(member.shipper->step());
    CHECK(member.timeline.id == 0);
    const Requests fetched = member.fetched();
    CHECK(std::ranges::includes(member.committed, fetched));
    CHECK(fetched.contains(member.applied.index));
    if (!gets_snapshots) CHECK(fetched == member.committed);
  }
}

TEST_CASE("shipper: a log with other entries, or with fewer, begins another timeline") {
  for (const std::uint64_t entries : {3, 10, 15}) {
    Archiving member;
    member.write(10);
    REQUIRE(member.shipper->step());
    const std::vector<Item> old = member.reader().timelines().at(0).items;
    member.begin_log();
    member.restart();
    member.write(entries);
    REQUIRE(member.shipper->step());
    CHECK(member.reader().timelines().size() == 2);
    CHECK(member.reader().timelines().at(0).items == old);
  }
}

TEST_CASE("shipper: the log waits for an archive that is away, up to a limit") {
  Archiving member;
  member.write(1);
  REQUIRE((member.shipper->step() && member.maintenance->step()));
  member.away = true;
  CHECK_MESSAGE(member.shipper->step().value() == false, "an idle member sends nothing");
  CHECK(member.maintenance->step());
  CHECK_FALSE(member.shipper->stats().waiting_since);

  member.write(30);
  const base::Instant since = member.applied.recorded_at;
  CHECK_FALSE(member.shipper->step());
  CHECK(member.shipper->segments_to_keep(1) == wal::segments_in(member.disk, "/wal")->size());
  member.write(200);
  CHECK(member.shipper->segments_to_keep(2) == 2 + Shipper::kMaxWaiting);
  CHECK(member.shipper->segments_to_keep(0) == 0);

  REQUIRE(member.log->release_to(member.last));
  REQUIRE(wal::purge_segments(member.disk, "/wal", 3));
  member.away = false;
  REQUIRE(member.shipper->step());
  CHECK(member.shipper->unarchived_segments() == 0);
  CHECK(member.shipper->stats().gaps == 1);
  CHECK(member.maintenance->step().error().context == "a database");
  CHECK_MESSAGE((member.shipper->stats().waiting_since == since), "the chunks after the gap are of no use yet");
}

TEST_CASE("shipper: times survive a restart, unless the WAL was replaced") {
  Archiving member;
  TimeJournal journal(member.writer);
  const auto times = [&member] {
    const std::vector<Applied> waiting = member.shipper->waiting();
    return std::vector<wal::Moment>(waiting.begin(), waiting.end());
  };
  for (int round = 0; round < 9; ++round) {
    member.write(2);
    if (round == 4) REQUIRE(member.shipper->step());
    REQUIRE(journal.save(member.shipper->waiting()));
  }
  const std::vector<wal::Moment> before = times();
  REQUIRE(before.size() == 4);
  member.applied.index -= 3;
  member.restart();
  CHECK(member.shipper->is_recovering());
  member.apply(member.last);
  CHECK((times() == before));

  REQUIRE(member.disk.open("/ARCHIVE-TIMES", base::OpenMode::kReadWrite).value()->write_at(81, "x"));
  CHECK(journal.load().size() == 2);
  member.begin_log();
  CHECK(journal.load().empty());
}

TEST_CASE("shipper: after an outage, a member uploads its own times of what another member has uploaded") {
  for (const bool has_own_chunk : {false, true})
    for (const bool restarts : {false, true}) {
      Archiving member;
      member.write(2);
      if (has_own_chunk) REQUIRE(member.shipper->step());
      member.away = true;
      for (int round = 0; round < 3; ++round) member.write(2);
      REQUIRE_FALSE(member.shipper->step());
      member.away = false;
      const std::vector<Applied> waiting = member.shipper->waiting();
      Writer other = member.writer;
      other.member_id = 2;
      LogTail tail(member.disk, "/wal", 0);
      const std::span<const Applied> last(&waiting.back(), 1);
      REQUIRE(Folder{other, *member.store, member.timeline}.put_chunk(tail, tail.find(last, 0).value(), 0, last));
      REQUIRE(TimeJournal(member.writer).save(waiting));
      if (restarts) member.restart();
      REQUIRE(member.shipper->step());

      Reader reader = member.reader();
      REQUIRE(member.disk.make_directories("/scratch"));
      Catalog& catalog = reader.timelines().at(0);
      const auto records = reader.time_records(catalog, std::vector(catalog.items), "/scratch").value();
      CHECK(std::ranges::count(records, 1, &TimeRecord::member_id) == 4);
    }
}

TEST_CASE("maintenance: an idle member notices a deleted chunk, and a new key") {
  Archiving member;
  member.write(3);
  REQUIRE((member.shipper->step() && member.maintenance->step() && member.shipper->step()));
  REQUIRE(member.shipper->stats().newest.has_value());
  SUBCASE("deleted") {
    REQUIRE(member.store->remove(path_of(member.timeline, member.reader().timelines().at(0).items.at(0))));
    member.clock.advance(std::chrono::minutes(5));
  }
  SUBCASE("new key") {
    member.writer.recipients.push_back({base::Bytes(32, 'k')});
    member.restart();
    REQUIRE(member.shipper->step());
  }
  for (int attempt = 0; attempt < 2; ++attempt) {
    const auto stepped = member.maintenance->step();
    REQUIRE_FALSE(stepped.has_value());
    CHECK(stepped.error().context == "a database");
  }
  CHECK_FALSE(member.shipper->stats().newest.has_value());
  CHECK(member.shipper->stats().waiting_since.has_value());
}

TEST_CASE("maintenance: small chunks are joined, and keep their moments") {
  Archiving member;
  const std::int64_t began = member.clock.wall_milliseconds();
  for (int chunk = 0; chunk < 21; ++chunk) {
    member.write(1);
    REQUIRE((member.shipper->step() && member.maintenance->step()));
  }
  CHECK(member.fetched() == member.committed);
  Reader reader = member.reader();
  CHECK(reader.timelines().at(0).items.size() == 5 + 4 + 1);
  for (std::int64_t second = 1; second <= 21; ++second)
    CHECK(reader.around(reader.timelines().at(0), began + 1000 * second + 500, "/scratch").value().before->index ==
          second);
}

TEST_CASE("reader: a time just after the base snapshot that ends a gap selects that snapshot") {
  Archiving member;
  const std::int64_t began = member.clock.wall_milliseconds();
  for (int chunk = 0; chunk < 4; ++chunk) {
    member.write(1);
    REQUIRE(member.shipper->step());
  }
  Reader reader = member.reader();
  Catalog& catalog = reader.timelines().at(0);
  REQUIRE(catalog.items.size() == 4);
  REQUIRE(member.disk.make_directories("/scratch"));
  catalog.items.erase(catalog.items.begin() + 1);
  // Another member took it half a second before this one recorded the same entry.
  catalog.items.push_back({.end = {began + 3500, 4, 1}, .member_id = 2});
  CHECK(reader.around(catalog, began + 3400, "/scratch").value().before->index == 3);
  CHECK(reader.around(catalog, began + 3600, "/scratch").value().before->index == 4);
}

}  // namespace etcdpp::archive
