#pragma once

#include <functional>
#include <string>
#include <vector>

#include <etcdpp/member/member.h>

#include "durable_log.h"
#include "history.h"
#include "members_by_log.h"
#include "replay.h"
#include "tuning.h"

namespace etcdpp::sim {

/// Receives a sentence about each fault that a checker finds.
using Report = std::function<void(std::string)>;

/// Each checker runs after every recovery, and at the end when no client waits. `replay` is the log up to the index
/// that the member has applied. There is one file per checker.

/// No crash removes or changes an entry that was applied, because an applied entry has been synced.
void check_log(const DurableLog& log, const History& history, const Report& report);
/// The same for a member of a cluster: its log contains the committed entries up to the index that it has applied.
void check_committed(const PresentLog& log, const std::vector<raft::Entry>& committed, std::uint64_t applied, const Report& report);
/// Every write that was answered is in the log exactly once. Its answer is that of the model, and its revision is above
/// every revision that anybody had seen before.
void check_acknowledged(const Replay& replay, const History& history, const Report& report);
/// The log has the writes in an order that respects real time: a write that was answered before another one was asked
/// for comes before it. Together with check_acknowledged() and check_reads(), this makes the history linearizable. It
/// takes linear time, because the log tells in which order the writes took effect.
void check_order(const Replay& replay, const History& history, const Report& report);
/// Every read was answered from a single state of the model, which is not older than any answer given before the read
/// began.
void check_reads(const Replay& replay, const History& history, const Report& report);
/// Every watcher received each event of its range exactly once and in order, with whole revisions, and none at or below
/// a revision for which it had received a progress notification. Or a compaction that it was behind has canceled it
/// once.
void check_watches(const Replay& replay, const History& history, const Report& report);
/// Every HashKV answer, and every stored compaction hash, is that of the model.
void check_hashes(server::Member& member, const Replay& replay, const History& history, const Report& report);
/// HashKV of the member's last state is that of the model, and so that of every other member.
void check_final_hash(server::Member& member, const Replay& replay, const Report& report);
/// Keys, history, revisions, leases and their keys are those of the model.
void check_state(server::Member& member, const Replay& replay, const Report& report);
/// The users, the roles and their revision are those of the model.
void check_users(server::Member& member, const Replay& replay, const Report& report);
/// The small buckets contain the rows that every member has after its first commit.
void check_buckets(server::Member& member, const Report& report);
/// The member and its raft know the voters and learners to which the committed conf changes lead.
void check_membership(server::Member& member, const MembersByLog& wanted, const Report& report);

/// The queues of a running member have their bounds. (That of a watch stream is checked by Watchers.)
void check_queues(server::Member& member, const Tuning& tuning, const Report& report);
/// The admission window is empty whenever no client waits, and no write waits for an empty window.
void check_window(server::Member& member, bool clients_idle, const Report& report);
/// No write that admission control has dropped is in the log, and no write was overtaken by more than a fair share.
void check_admission(const Replay& replay, const History& history, const Report& report);

/// A lease expires only after the time that was promised.
void check_lease_end(const LeaseEnd& end, const History& history, const Report& report);
/// Nobody has asked for anything since `quiet`, and the leader has been the same. So each lease that ended later ended when
/// its time was over, and not much later.
void check_late_lease_ends(base::Instant quiet, const History& history, const Report& report);

/// Two members have changed the same with the same entries.
void check_state_sums(const std::string& name, const server::StateSums& sums, const std::string& other_name, const server::StateSums& others,
                      std::uint64_t committed, const Report& report);

}  // namespace etcdpp::sim
