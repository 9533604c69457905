#include <etcdpp/member/room/room_watch.h>

#include <doctest/doctest.h>

#include <vector>

namespace etcdpp::server {
namespace {

using enum Room;

/// Member 1 of the voters 1 to 3.
struct WatchedRoom {
  WatchedRoom() { member.member_id = 1; }
  RoomFacts look(base::Duration later = {}) {
    now += later;
    watch.look(now);
    return member.room;
  }
  RoomFacts with(Room own, Room second, Room third) {
    files.log = own;
    look(RoomWatch::kRemembered);
    watch.heard(2, second, now);
    watch.heard(3, third, now);
    return look(RoomWatch::kSettling);
  }

  config::Config config;
  MemberState member;
  FileRoom files;
  RoomWatch::Voters voters{3, {1, 2, 3}};
  std::vector<Room> told;
  int handed_over = 0;
  base::Instant now{std::chrono::hours(1)};
  RoomWatch watch{{.config = config,
                   .logger = base::null_logger(),
                   .member = member,
                   .files = [this] { return files; },
                   .voters = [this] { return voters; },
                   .tell_others = [this](Room room) { told.push_back(room); },
                   .hand_over = [this] { ++handed_over; },
                   .on_change = [](RoomFacts) {}}};
};

TEST_CASE("room: puts are refused exactly if no two of three members have room for them") {
  WatchedRoom room;
  for (const Room own : {kEnough, kDiskFull, kReserve, kNone}) {
    for (const Room second : {kEnough, kDiskFull, kReserve, kNone}) {
      for (const Room third : {kEnough, kDiskFull, kReserve, kNone}) {
        const std::vector all{own, second, third};
        const RoomFacts facts = room.with(own, second, third);
        CHECK(facts.own == own);
        CHECK(facts.refuses_puts == (std::ranges::count_if(all, [](Room r) { return r < kReserve; }) < 2));
        CHECK(facts.stands_still == (std::ranges::count(all, kNone) >= 2));
        CHECK(facts.others_have_more == (second < own && third < own));
        CHECK(room.watch.explanation().empty() == (own == kEnough && !facts.refuses_puts));
      }
    }
  }
}

TEST_CASE("room: a member that is down does not count as one with room, and is no lack of room") {
  WatchedRoom room;
  room.voters.reached = {1, 2};
  CHECK(room.with(kEnough, kReserve, kEnough).refuses_puts);
  CHECK_FALSE(room.with(kEnough, kEnough, kEnough).refuses_puts);
  room.voters.reached = {1};
  CHECK_FALSE(room.with(kReserve, kEnough, kEnough).refuses_puts);
}

TEST_CASE("room: learners do not count") {
  WatchedRoom room;
  room.watch.heard(4, kNone, room.now);
  CHECK(room.look() == RoomFacts{});
  room.voters = {1, {2}};
  CHECK(room.with(kNone, kEnough, kEnough) == RoomFacts{.own = kNone, .others_have_more = true});
}

TEST_CASE("room: what others have told is forgotten") {
  WatchedRoom room;
  CHECK(room.with(kEnough, kNone, kNone).refuses_puts);
  CHECK(room.look(RoomWatch::kRemembered) == RoomFacts{});
}

TEST_CASE("room: a member is silent while it has room, and repeats its lack") {
  WatchedRoom room;
  room.look(std::chrono::minutes(1));
  CHECK(room.told.empty());
  room.files.database = {.grows = false, .above_reserve = -1};
  room.look();
  room.look(std::chrono::milliseconds(100));
  room.look(std::chrono::seconds(1));
  CHECK(room.told == std::vector{kReserve, kReserve});

  room.files.database.above_reserve = 1000;
  CHECK(room.look(RoomWatch::kSettling).own == kReserve);
  room.files.database.grows = true;
  CHECK(room.look(RoomWatch::kSettling / 2).own == kReserve);
  CHECK(room.look(RoomWatch::kSettling / 2).own == kEnough);
  room.look(std::chrono::minutes(1));
  CHECK(room.told == std::vector{kReserve, kReserve, kEnough});
}

TEST_CASE("room: a leader hands over only if a majority has more room") {
  WatchedRoom room;
  room.member.leader = 1;
  room.watch.heard(2, kReserve, room.now);
  room.files.log = kReserve;
  room.look();
  CHECK(room.handed_over == 0);
  room.watch.heard(2, kEnough, room.now);
  room.look();
  room.look(room.config.election_timeout);
  CHECK(room.handed_over == 1);
}

}  // namespace
}  // namespace etcdpp::server
