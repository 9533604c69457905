#include <etcdpp/member/loops/raft_report.h>

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include <etcdpp/base/bytes.h>
#include <etcdpp/config/duration.h>
#include <etcdpp/state/divergence.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

std::string way_to_replace(const MemberState& member, const Membership& members) {
  const std::string id = base::hex(member.member_id);
  if (member.shadow)
    return "run `etcdppctl shadow remove " + id +
           "` and `etcdppctl shadow add` against the voters, and start with an empty data directory";
  return fmt::format(
      "stop its service, move its data directory away and keep it, run `{}`, and start with the settings that it shows",
      command_for_voters(members, member.member_id).word("member").word("replace").word(id).text());
}

}  // namespace

void RaftReport::tick(base::Instant now, base::Duration writing, raft::Index last_index) {
  // Members whose disks hang still answer heartbeats, so the leader stays. Only the commit index shows the fault.
  const raft::Index committed = member.committed;
  const bool advanced = std::exchange(committed_at_last_tick, committed) != committed;
  const DiskStatus disk = member.disk;
  const bool has_other_cause = !member.has_leader() || disk.stalled() || disk.refuses_writes;
  if (advanced || has_other_cause || last_index <= committed) quorum_wait_began = now;
  member.quorum_wait = now - quorum_wait_began;

  // Without a leader, the WAL writes only terms and votes. While it does, an election goes on, and the other voters may
  // need as long again, up to the limit at which raft takes the disk to hang.
  const bool votes =
      writing != base::Duration::zero() && writing <= raft::kMaxTimeoutsForVote * config.election_timeout;
  if (votes && !member.has_leader())
    member.succession_until =
        std::max<std::int64_t>(member.succession_until, (now + writing).time_since_epoch().count());

  const base::Duration delay = now - std::exchange(last_tick, now) - 2 * config.heartbeat_interval;
  const std::size_t members = delay > base::Duration::zero() ? raft.status().progress.size() : 0;
  if (members <= 1) return;
  member.late_heartbeats += members - 1;
  logger.warn("leader failed to send out heartbeat on time; the process was paused or had no processor",
              {{"heartbeat-interval", config::go_duration(config.heartbeat_interval)},
               {"exceeded-duration", config::go_duration(delay)}});
}

void RaftReport::leader_changed(base::Instant now, raft::NodeId before) {
  const raft::NodeId leader = member.leader;
  if (leader != raft::kNone) ++member.leader_changes;
  member.term = raft.term();
  if (before != raft::kNone) member.leader_lost_at = now.time_since_epoch().count();
  std::string what = fmt::format("changed leader from {:x} to {:x}", before, leader);
  if (before == raft::kNone) what = fmt::format("elected leader {:x}", leader);
  if (leader == raft::kNone) what = fmt::format("lost leader {:x}", before);
  logger.info(fmt::format("raft.node: {:x} {} at term {}", member.member_id, what, raft.term()));
}

void RaftReport::lost_entries(const base::Error& why, const Membership& members) {
  const std::string text = why.context +
                           ". The data directory is probably an old copy, or was emptied. This member must not take "
                           "part any more, because it could vote away what others rely on";
  failure.report("the log of this member has lost entries that it had acknowledged",
                 base::Error(why.code, text).with_next_step(way_to_replace(member, members)));
}

void RaftReport::contradiction(raft::Index index, raft::NodeId leader, const Membership& members) {
  const std::string text = fmt::format(
      "its entry {} differs from that of leader {:x}. The others have probably gone back to older copies of their "
      "data, and have written another history since. Only this member may still have the writes that they lost "
      "(waldump shows them). To go on with the history of the others: {}",
      index, leader, way_to_replace(member, members));
  failure.report("the log of this member contradicts the leader's", base::Error(Errc::kBadDataDirectory, text));
}

}  // namespace etcdpp::server
