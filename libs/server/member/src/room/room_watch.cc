#include <etcdpp/member/room/room_watch.h>

#include <algorithm>

#include <fmt/format.h>

namespace etcdpp::server {

namespace {

constexpr base::Duration kTellAgain = std::chrono::seconds(1);
/// The size of the buffers is estimated from above, so their commit leaves some room. That alone must not let puts in
/// again.
constexpr std::int64_t kRoomToResume = 2 << 20;

Room room_of_database(const FileRoom& files, Room before) {
  const backend::RoomLeft& left = files.database;
  if (files.snapshot_does_not_fit || (left.blocked && files.apply_waits)) return Room::kNone;
  const std::int64_t needed = before >= Room::kReserve ? kRoomToResume : 0;
  if (left.blocked || (!left.grows && left.above_reserve < needed)) return Room::kReserve;
  return files.data_disk_full ? Room::kDiskFull : Room::kEnough;
}

std::string_view own_consequence(Room own) {
  switch (own) {
    case Room::kEnough:
    case Room::kDiskFull:
      return "its files still have some room";
    case Room::kReserve:
      return "only its reserve is left";
    case Room::kNone:
      return "it applies nothing until there is room";
  }
  return {};
}

std::string explain(RoomFacts facts, const FileRoom& files, const config::Config& config) {
  std::string text;
  if (facts.own != Room::kEnough) {
    const bool of_log = files.log > room_of_database(files, facts.own);
    text = fmt::format("the disk of this member is full ({}{}), and {}; ",
                       of_log ? config.effective_wal_dir() : config.effective_data_dir(),
                       files.snapshot_does_not_fit ? " has no room for the leader's database" : "",
                       own_consequence(facts.own));
  }
  if (facts.refuses_puts)
    text += fmt::format("no majority of the members has room on its disks, so the cluster refuses {}; ",
                        facts.stands_still ? "all changes" : "puts");
  if (text.empty()) return text;
  return text + (facts.refuses_puts && !facts.stands_still ? "free space, or delete keys and run `etcdppctl make-room`"
                                                           : "free space");
}

}  // namespace

void RoomWatch::look(base::Instant now) {
  const FileRoom files = ports_.files();
  const RoomFacts before = ports_.member.room;
  const Room own = settled(std::max(files.log, room_of_database(files, before.own)), now);
  bool somebody_lacks = own != Room::kEnough;
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(others_, [now](const auto& other) { return other.second.until < now; });
    somebody_lacks |= !others_.empty();
  }
  const RoomFacts facts = somebody_lacks ? judge(own) : RoomFacts{};
  if (facts != before) announce(facts, files);

  if (own != before.own || (own != Room::kEnough && now >= tell_at_)) {
    tell_at_ = now + kTellAgain;
    ports_.tell_others(own);
  }
  if (facts.others_have_more && ports_.member.is_leader() && now >= hand_over_at_) {
    // Proposals wait during an attempt, so there is a pause after one that has failed.
    hand_over_at_ = now + 3 * ports_.config.election_timeout;
    ports_.hand_over();
  }
}

Room RoomWatch::settled(Room found, base::Instant now) {
  const Room before = ports_.member.room.load().own;
  if (found >= before) last_as_bad_ = now;
  return found < before && now - last_as_bad_ < kSettling ? before : found;
}

RoomFacts RoomWatch::judge(Room own) const {
  const Voters voters = ports_.voters();
  std::vector<Room> rooms;
  rooms.reserve(voters.reached.size());
  for (const raft::NodeId id : voters.reached) rooms.push_back(id == ports_.member.member_id ? own : room_of(id));
  const std::size_t majority = voters.count / 2 + 1;
  // Without a majority, the disks are not the cause.
  if (rooms.size() < majority) return {.own = own};
  std::ranges::sort(rooms);
  const Room of_majority = rooms[majority - 1];
  return {.own = own,
          .others_have_more = of_majority < own,
          .refuses_puts = of_majority >= Room::kReserve,
          .stands_still = of_majority == Room::kNone};
}

void RoomWatch::announce(RoomFacts facts, const FileRoom& files) {
  const std::string text = explain(facts, files, ports_.config);
  bool is_news = false;
  {
    const std::lock_guard lock(mutex_);
    is_news = std::exchange(explanation_, text) != text;
  }
  ports_.member.room = facts;
  if (is_news && text.empty()) ports_.logger.info("there is room on the disks again");
  if (is_news && !text.empty()) ports_.logger.error("disk full", {{"reason", text}});
  ports_.on_change(facts);
}

void RoomWatch::heard(raft::NodeId from, Room room, base::Instant now) {
  const std::lock_guard lock(mutex_);
  if (room == Room::kEnough) {
    others_.erase(from);
  } else {
    others_[from] = {room, now + kRemembered};
  }
}

Room RoomWatch::room_of(raft::NodeId id) const {
  const std::lock_guard lock(mutex_);
  const auto told = others_.find(id);
  return told == others_.end() ? Room::kEnough : told->second.room;
}

std::string RoomWatch::explanation() const {
  const std::lock_guard lock(mutex_);
  return explanation_;
}

}  // namespace etcdpp::server
