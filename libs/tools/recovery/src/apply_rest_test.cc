#include <etcdpp/recovery/apply_rest.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/base/temporary.h>
#include <etcdpp/inspect/database/files.h>
#include <etcdpp/inspect/log_ahead.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/wal.h>

#include <etcdserverpb/raft_internal.pb.h>

#include "recovery_testing.h"

namespace etcdpp::recovery {
namespace {

using inspect::database::LogRest;

/// The data directory of a member that has crashed. Its database has 3 keys, and ends at entry 10 of term 2.
class CrashedMember {
 public:
  static constexpr raft::NodeId kSelf = 0xa1;
  static constexpr std::uint64_t kKeys = 3;

  explicit CrashedMember(bool alone = false, raft::NodeId owner_of_log = kSelf) {
    Rows rows = example_rows(kKeys);
    rows.erase({Bucket::kAlarm, "\x08\x07\x10\x01"});
    rows[{Bucket::kMeta, "consistent_index"}] = big_endian(10);
    rows[{Bucket::kMeta, "term"}] = big_endian(2);
    rows[{Bucket::kMembers, "c3"}] =
        std::string(R"({"id":195,"peerURLs":["http://other:2380"],"isLearner":)") + (alone ? "true}" : "false}");
    write_snapshot(env_, wal::snap_directory(path()) + "/db", rows, false);
    wal::Options options;
    options.segment_size = 512;
    log_ = wal::Wal::create(env_, wal::wal_directory(path()), {owner_of_log, 1}, options).value();
  }

  const std::string& path() const { return directory_.path(); }

  /// Each entry puts a key of its own. `commit` is written after each of them, as far as it is there.
  CrashedMember& write(raft::Term term, raft::Index first, raft::Index last, raft::Index commit) {
    for (raft::Index index = first; index <= last; ++index) {
      etcdserverpb::InternalRaftRequest request;
      request.mutable_put()->set_key("entry " + std::to_string(index) + " of term " + std::to_string(term));
      const raft::Entry entry{raft::EntryType::kNormal, term, index, base::SharedBytes(request.SerializeAsString())};
      REQUIRE(log_->save({term, 0, std::min(index, commit)}, std::vector{entry}));
    }
    return *this;
  }
  CrashedMember& change_members(raft::Index index, raft::Index commit) {
    REQUIRE(log_->save({2, 0, commit}, std::vector{raft::Entry{raft::EntryType::kConfChange, 2, index, {}}}));
    return *this;
  }
  CrashedMember& receive_snapshot(raft::Term term, raft::Index index) {
    REQUIRE(log_->append_snapshot({index, term, raft::ConfState{.voters = {kSelf}}}));
    REQUIRE(log_->append({term, 0, index}, {}));
    return *this;
  }

  LogRest rest() {
    if (log_) REQUIRE(std::exchange(log_, nullptr)->close());
    return inspect::database::find_log_rest(env_, path()).value_or(LogRest());
  }

  /// The contents of the copy that has the entries up to `last`.
  std::string copy_up_to(raft::Index last) {
    const auto scratch = base::TemporaryDirectory::create(env_, path() + "/scratch", "").value();
    const auto copy = apply_rest(env_, rest(), last, scratch.path(), progress_);
    REQUIRE_MESSAGE(copy, copy.error().message());
    CHECK(inspect::database::position_of_file(env_, *copy).value().consistent_index == last);
    CHECK(inspect::database::count_keys(env_, *copy, progress_).value().keys == kKeys + last - 10);
    std::string bytes(std::filesystem::file_size(*copy), '\0');
    REQUIRE(env_.open(*copy, base::OpenMode::kReadOnly).value()->read_at(0, bytes.data(), bytes.size()));
    return bytes;
  }

 private:
  base::Env& env_ = base::posix_env();
  base::ProgressBar progress_;
  base::TemporaryDirectory directory_ =
      base::TemporaryDirectory::create(env_, std::filesystem::temp_directory_path() / "etcdpp-rest", "").value();
  std::unique_ptr<wal::Wal> log_;
};

TEST_CASE("rest of the log: nothing is missing after a clean stop") {
  CrashedMember member;
  const LogRest rest = member.write(2, 1, 10, 10).rest();
  CHECK(rest.last_index() == 10);
  CHECK(rest.warning(base::posix_env()).empty());
  CHECK(!inspect::database::find_log_ahead(base::posix_env(), member.path()).value());
}

TEST_CASE("rest of the log: entries behind the commit index are told apart") {
  CrashedMember member;
  const LogRest rest = member.write(2, 1, 40, 38).rest();
  CHECK(rest.committed_index == 38);
  CHECK(rest.last_index() == 40);
  CHECK(rest.shortfall().ends_with("ends at entry 10, but its log goes on to entry 40 (writes: 30)"));
  CHECK(rest.shortfall(38).ends_with("(writes: 2), which the member did not know to be committed"));
  CHECK(rest.shortfall(40).empty());
  CHECK(!member.copy_up_to(38).contains("entry 39"));
  CHECK(member.copy_up_to(40).contains("entry 40"));
  using inspect::database::LogAhead;
  CHECK(inspect::database::find_log_ahead(base::posix_env(), member.path()).value().value_or(LogAhead()).writes == 30);
}

TEST_CASE("rest of the log: entries that a later leader has replaced are not applied") {
  CrashedMember member;
  const LogRest rest = member.write(2, 1, 30, 12).write(3, 13, 15, 15).rest();
  CHECK(rest.committed_index == 15);
  CHECK(rest.writes == std::vector<raft::Index>{11, 12, 13, 14, 15});
  const std::string copy = member.copy_up_to(15);
  CHECK(copy.contains("entry 13 of term 3"));
  CHECK(!copy.contains("entry 13 of term 2"));
}

TEST_CASE("rest of the log: all entries of the only voter are committed, until the members change") {
  CHECK(CrashedMember(true).write(2, 1, 20, 11).rest().committed_index == 20);
  CHECK(CrashedMember(true).write(2, 1, 14, 11).change_members(15, 11).write(2, 16, 20, 11).rest().committed_index ==
        14);
  // This is the log of the learner.
  CHECK(CrashedMember(true, 0xc3).write(2, 1, 20, 11).rest().committed_index == 11);
}

TEST_CASE("rest of the log: a snapshot of the leader ends what can be applied") {
  const LogRest rest = CrashedMember().write(2, 1, 15, 12).receive_snapshot(3, 50).write(3, 51, 52, 52).rest();
  CHECK(rest.committed_index == 12);
  CHECK(rest.last_index() == 12);
  CHECK(rest.doubt.ends_with("lacks entry 13"));
  CHECK(rest.shortfall(12).contains("goes on to entry 52"));
}

TEST_CASE("rest of the log: entries from before the snapshot that the database has are left out") {
  const LogRest rest = CrashedMember().write(1, 1, 15, 5).receive_snapshot(2, 10).rest();
  CHECK(rest.last_index() == 10);
  CHECK(rest.shortfall().empty());
}

TEST_CASE("rest of the log: a log that does not fit the database is a doubt, and is not applied") {
  CHECK(CrashedMember().write(2, 1, 7, 7).rest().shortfall().contains("ends before entry 10"));
  for (const LogRest& rest :
       {CrashedMember().write(3, 1, 20, 20).rest(), CrashedMember(false, 0xee).write(2, 1, 20, 20).rest()}) {
    CHECK(rest.shortfall().contains("does not belong to"));
    CHECK(rest.last_index() == 10);
    CHECK(rest.committed_index == 10);
  }
}

TEST_CASE("rest of the log: each missing segment with later entries is noticed, but for the last") {
  CrashedMember member;
  member.write(2, 1, 60, 60).rest();
  const std::string log = wal::wal_directory(member.path()) + "/";
  std::vector<std::string> names = base::posix_env().list(log).value();
  std::erase_if(names, [](const std::string& name) {
    return wal::parse_segment_name(name).value_or(wal::SegmentId()).index <= 10;
  });
  REQUIRE(names.size() > 3);
  names.pop_back();
  for (const std::string& name : names) {
    std::filesystem::rename(log + name, log + "away");
    CHECK(member.rest().doubt.contains("lacks entry"));
    std::filesystem::rename(log + "away", log + name);
  }
  std::filesystem::remove_all(log);
  CHECK(member.rest().shortfall().starts_with("there is no log beside"));
}

}  // namespace
}  // namespace etcdpp::recovery
