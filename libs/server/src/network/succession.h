#pragma once

#include <functional>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/timer_wheel.h>
#include <etcdpp/raft/types.h>

namespace etcdpp::server {

class Member;

/// Elects a new leader at once when the process of the old one has ended, instead of after an election timeout.
///
/// This member forgets the leader, and tells the others to do so, because they would not vote for anybody otherwise. Then the
/// voters become candidates one after the other, by their ids, since two candidates at a time would split the votes. If the
/// evidence was wrong, nothing is lost: the next heartbeat of the leader undoes all of it. This happens at most once in each
/// term, and once in 10 s.
///
/// Threads: the I/O thread of the peer port.
class Succession final : private net::Timer {
 public:
  /// `run` runs the loops of the member.
  Succession(Member& member, net::IoThread& thread, std::function<void()> run) : member_(member), thread_(thread), run_(std::move(run)) {}

  void process_ended(raft::NodeId id);

 private:
  void on_timer() override;

  Member& member_;
  net::IoThread& thread_;
  const std::function<void()> run_;
  raft::NodeId ended_ = raft::kNone;
  raft::Term last_term_ = 0;
  raft::Term seen_term_ = 0;  // a higher term shows that somebody has begun to ask for votes
  base::Instant last_time_{};
  base::Instant until_{};
};

}  // namespace etcdpp::server
