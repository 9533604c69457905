#include <etcdpp/recovery/lineage.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/raft/conf_change_codec.h>
#include <etcdpp/recovery/choice.h>
#include <etcdpp/recovery/containment.h>
#include <etcdpp/recovery/ways.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/wal.h>
#include <support/fault_env.h>

#include "recovery_testing.h"

namespace etcdpp::recovery {

namespace {

/// Writes the log of one of three members, step by step.
class StoryLog {
 public:
  StoryLog(base::Env& env, const std::string& directory, std::uint64_t member) {
    auto log = wal::Wal::create(env, wal::wal_directory(directory), {member, 0xc1});
    REQUIRE(log);
    log_ = std::move(*log);
  }
  StoryLog(const StoryLog&) = delete;
  StoryLog& operator=(const StoryLog&) = delete;
  ~StoryLog() { static_cast<void>(log_->close()); }

  StoryLog& found() {
    for (std::uint64_t id = 1; id <= 3; ++id)
      add({raft::EntryType::kConfChange, 1, id, raft::encode_conf_change(raft::ConfChange{.node_id = id})});
    return commit(1, 3);
  }
  /// Requests that only the logs of the same `life` have.
  StoryLog& write(raft::Term term, raft::Index first, raft::Index last, const std::string& life = "a") {
    for (raft::Index index = first; index <= last; ++index)
      add({raft::EntryType::kNormal, term, index, base::SharedBytes(life + std::to_string(index))});
    return *this;
  }
  StoryLog& announce(raft::Term term, raft::Index index, char member) {
    return add({raft::EntryType::kNormal, term, index, base::SharedBytes(std::string("\xaa\x51\x02\x08") + member)});
  }
  /// The two others are removed by --force-new-cluster.
  StoryLog& force(raft::Term term, raft::Index index) {
    for (std::uint64_t id = 2; id <= 3; ++id) {
      const raft::ConfChange change{.type = raft::ConfChangeType::kRemoveNode, .node_id = id};
      add({raft::EntryType::kConfChange, term, index + id - 2, raft::encode_conf_change(change)});
    }
    return commit(term, index + 1);
  }
  StoryLog& snapshot(raft::Term term, raft::Index index) {
    REQUIRE(log_->save_snapshot({index, term, raft::ConfState{.voters = {1, 2, 3}}}));
    return commit(term, index);
  }
  StoryLog& commit(raft::Term term, raft::Index index) {
    REQUIRE(log_->save({.term = term, .vote = 0, .commit = index}, {}));
    return *this;
  }

 private:
  StoryLog& add(const raft::Entry& entry) {
    REQUIRE(log_->append({}, std::vector{entry}));
    return *this;
  }
  std::unique_ptr<wal::Wal> log_;
};

struct Story {
  test::FaultEnv env;
  std::vector<MemberFiles> members;

  StoryLog log(const std::string& directory, std::uint64_t member) { return {env, directory, member}; }
  void database(const std::string& directory, const Place& applied, std::int64_t revision) {
    Rows rows = example_rows(0);
    std::erase_if(rows, [](const auto& row) { return row.first.first == Bucket::kKey; });
    for (std::int64_t at = 2; at <= revision; ++at) put_key(rows, "key" + std::to_string(at), at, "value");
    rows[{Bucket::kMeta, "consistent_index"}] = big_endian(applied.index);
    rows[{Bucket::kMeta, "term"}] = big_endian(applied.term);
    rows[{Bucket::kMembers, "1"}] = R"({"id":1,"peerURLs":["http://m1:2380"],"name":"m1"})";
    rows[{Bucket::kMembers, "2"}] = R"({"id":2,"peerURLs":["http://m2:2380"],"name":"m2"})";
    rows[{Bucket::kMeta, "confState"}] = R"({"voters":[1,2,161],"auto_leave":false})";
    write_snapshot(env, wal::snap_directory(directory) + "/db", rows, false);
  }
  /// The histories as "01 2", and the first conflict.
  std::string histories(const std::vector<std::string>& directories) {
    base::ProgressBar progress;
    auto found = survey_histories(env, directories, "/scratch", progress);
    REQUIRE(found);
    members = *std::move(found);
    for (const MemberFiles& files : members)
      for (const DatabaseFacts& read : files.databases) REQUIRE(read.state.damage == "");
    const Lineage lineage = find_lineage(members);
    std::string text;
    for (const auto& history : lineage.histories) {
      if (!text.empty()) text += ' ';
      for (const std::size_t member : history) text += std::to_string(member);
    }
    CHECK(check_one_cluster(members).has_value() == lineage.conflicts.empty());
    return lineage.conflicts.empty() ? text : text + ": " + lineage.conflicts.front();
  }
  Completeness complete() const {
    const auto choice = choose(members);
    REQUIRE(choice);
    return completeness(members, *choice);
  }
};

}  // namespace

TEST_CASE("recovery lineage: a follower that lags, and a leader that was replaced, have the history of the others") {
  Story story;
  story.log("/m1", 1).found().write(2, 4, 10).commit(2, 9);
  story.log("/m2", 2).found().write(2, 4, 25).commit(2, 20);
  story.log("/m3", 3).found().write(2, 4, 22).commit(2, 20).write(3, 21, 30).commit(3, 29);
  CHECK(story.histories({"/m1", "/m2", "/m3"}) == "012");
  CHECK(story.complete().certain());
  CHECK(doubts_about_history(story.members).empty());
}

TEST_CASE("recovery lineage: uncommitted entries that a snapshot has replaced are no conflict, and are not applied") {
  Story story;
  story.log("/m1", 1).found().write(2, 4, 10).write(3, 11, 40).commit(3, 40);
  story.log("/gap", 2).found().write(2, 4, 15).commit(2, 10).snapshot(3, 30).write(3, 31, 35).commit(3, 35);
  story.log("/no-gap", 3).found().write(2, 4, 15).commit(2, 10).snapshot(3, 13).write(3, 14, 20).commit(3, 20);
  CHECK(story.histories({"/m1", "/gap", "/no-gap"}) == "012");
  CHECK(story.members[2].log->term_of(12) == 0);
}

TEST_CASE("recovery lineage: a higher term does not win against committed entries") {
  Story story;
  story.log("/old", 3).snapshot(5, 7).write(5, 8, 12).commit(5, 12);
  story.log("/m1", 1).found().write(2, 4, 20, "b").commit(2, 20);
  story.log("/m2", 2).found().write(2, 4, 18, "b").commit(2, 17);
  CHECK(story.histories({"/m1", "/m2", "/old"}).starts_with("2 01: /old does not continue /m1"));
}

TEST_CASE("recovery lineage: logs that do not overlap are two histories, and one is no witness for the other") {
  Story story;
  story.log("/m1", 1).found().write(2, 4, 20).commit(2, 20);
  story.log("/m2", 2).snapshot(5, 70).write(5, 71, 75, "b").commit(5, 75);
  CHECK(story.histories({"/m1", "/m2"}) == "1 0");
  CHECK(doubts_about_history(story.members).size() == 1);
  CHECK(story.complete().logs == 1);
}

TEST_CASE("recovery lineage: a member on an empty volume is no witness") {
  Story story;
  story.log("/m1", 1).found().write(2, 4, 5).announce(2, 6, 2).commit(2, 6).write(3, 7, 8).commit(3, 8);
  story.log("/blank", 2).found();
  CHECK(story.histories({"/m1", "/blank"}) == "0");
  CHECK(story.complete().logs == 1);
  // It has elected m1, and got all that m1 had.
  story.log("/filled", 2).found().write(2, 4, 5).announce(2, 6, 2).write(3, 7, 8).commit(3, 8);
  CHECK(story.histories({"/m1", "/filled"}) == "01");
  CHECK(story.complete().breaches.size() == 1);
  CHECK_FALSE(story.complete().certain());
}

TEST_CASE("recovery lineage: a copy from before the last start of its member is no witness") {
  Story story;
  story.log("/m1", 1).found().write(2, 4, 9).announce(2, 10, 2).commit(2, 10);
  story.log("/copy", 2).found().write(2, 4, 7).commit(2, 7);
  CHECK(story.histories({"/m1", "/copy"}) == "01");
  CHECK(story.complete().logs == 1);
}

TEST_CASE("recovery lineage: a forced member and those that had more are two histories with one past") {
  Story story;
  story.log("/forced", 1).found().write(2, 4, 10).commit(2, 10).force(2, 11).write(3, 13, 15).commit(3, 15);
  story.log("/ahead", 2).found().write(2, 4, 11).commit(2, 10);
  story.log("/behind", 3).found().write(2, 4, 8).commit(2, 8);
  CHECK(story.histories({"/forced", "/ahead", "/behind"}).starts_with("02 12: /forced went on by --force-new-cluster"));
  CHECK(story.histories({"/forced"}) == "0");
  CHECK_FALSE(story.complete().certain());
  CHECK(story.histories({"/forced", "/behind"}) == "01");
  CHECK(story.complete().certain());
}

TEST_CASE("recovery lineage: a log that is cut off does not vouch for the database beside it") {
  Story story;
  story.log("/torn", 1).found().write(2, 4, 6).commit(2, 6);
  story.database("/torn", {3, 20}, 12);
  story.log("/sound", 2).found().write(2, 4, 10).commit(2, 10);
  CHECK(story.histories({"/torn", "/sound"}) == "0 1");
}

TEST_CASE("recovery lineage: a copy that was started is told from an older state of the same log") {
  Story story;
  story.log("/m1", 1).found().write(2, 4, 11).commit(2, 10);
  story.log("/started", 1).found().write(2, 4, 10).commit(2, 10).write(3, 11, 14).commit(3, 14);
  story.log("/later", 1).found().write(2, 4, 11).commit(2, 10).write(3, 11, 14).commit(3, 14);
  CHECK(story.histories({"/m1", "/started"}).contains("gone different ways from entry 11"));
  CHECK(story.histories({"/m1", "/later"}) == "01");
}

TEST_CASE("recovery lineage: a database without a log is borrowed only if the log has no start of its own") {
  Story story;
  story.log("/m1", 0xa1).snapshot(12, 4700).write(12, 4701, 4720).commit(12, 4720);
  story.database("/m2", {12, 4711}, 7);
  CHECK(story.histories({"/m1", "/m2"}) == "0 1");
  CHECK(choose(story.members)->borrowed);
  story.database("/m1", {12, 4705}, 5);
  CHECK(story.histories({"/m1", "/m2"}) == "0 1");
  CHECK(choose(story.members)->database->member == 0);
  // Six entries cannot make so many revisions.
  story.database("/m3", {12, 4711}, 52);
  CHECK(story.histories({"/m1", "/m3"}).contains("it has revision 52 after entry 4711"));
}

TEST_CASE("recovery lineage: a restored database is not continued with the log from before the restore") {
  Story story;
  story.log("/old", 1).found().write(2, 4, 20).commit(2, 20);
  story.log("/restored", 2).found().snapshot(1, 3);
  story.database("/restored", {1, 3}, 9);
  CHECK(story.histories({"/old", "/restored"}) == "0 1");
  CHECK_FALSE(choose(story.members)->database);
  const std::vector<Way> ways = find_ways(story.members);
  REQUIRE(ways.size() == 2);
  CHECK(ways[0].end() == 20);
  CHECK(ways[1].end() == 3);
}

TEST_CASE("recovery lineage: of a diverged member, only the log is used") {
  Story story;
  story.log("/m1", 1).found().write(2, 4, 20).commit(2, 20);
  story.log("/m2", 2).found().write(2, 4, 12).commit(2, 12);
  story.database("/m1", {2, 20}, 3);
  story.database("/m2", {2, 12}, 9);
  story.env.plant("/m1/member/DIVERGED", "");
  CHECK(story.histories({"/m1", "/m2"}) == "01");
  CHECK(choose(story.members)->database->member == 1);
  CHECK(choose(story.members)->end == Place{2, 20});
}

TEST_CASE("recovery containment: an earlier state, another one, and one that is compacted") {
  test::FaultEnv env;
  base::ProgressBar progress;
  int count = 0;
  const auto compare = [&](const Rows& later, const Rows& earlier) {
    const std::string name = "/compared/" + std::to_string(++count);
    write_snapshot(env, name + "a", later);
    write_snapshot(env, name + "b", earlier);
    return containment(env, name + "a", name + "b", progress).value();
  };
  Rows earlier, other;
  put_key(earlier, "a", 2, "1");
  put_key(other, "a", 2, "2");
  Rows later = earlier;
  put_key(later, "a", 3, "3");
  CHECK(compare(later, earlier) == Containment::kContained);
  CHECK(compare(earlier, later) == Containment::kDifferent);
  CHECK(compare(later, other) == Containment::kDifferent);
  Rows compacted;
  put_key(compacted, "a", 3, "3");
  compacted[{Bucket::kMeta, "finishedCompactRev"}] = std::string(mvcc::RowKeyBytes({3, 0}, false).view());
  CHECK(compare(compacted, earlier) == Containment::kUnknown);
}

}  // namespace etcdpp::recovery
