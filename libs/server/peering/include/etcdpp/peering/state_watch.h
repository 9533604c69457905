#pragma once

#include <functional>
#include <map>
#include <memory>

#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/timer_wheel.h>
#include <etcdpp/peering/state_comparison.h>

namespace etcdpp::server {

class Member;
class PeerNetwork;

/// Compares the state of this member with those of the others every few seconds (StateComparison). If this member has diverged,
/// it hands over the leadership, and `on_diverged` is called once. Members of etcd and of the first release do not take part.
///
/// Threads: the I/O thread of the peer port, which also calls `on_diverged`.
class StateWatch final : private net::Timer {
 public:
  StateWatch(Member& member, PeerNetwork& network, net::IoThread& thread, std::function<void()> on_diverged);

 private:
  void on_timer() override;
  void judge(const std::map<raft::NodeId, StateSums::Told>& others);
  void diverged();

  Member& member_;
  PeerNetwork& network_;
  net::IoThread& thread_;
  const std::function<void()> on_diverged_;
  StateComparison comparison_;
};

/// The sums of `member` as they go over the wire, and the reverse, which is empty for anything else.
///
/// Only sums that were made by the same rules can be compared, so each set of rules has its own field. The first release made its
/// sums from the granted time of a lease. It reads the field "sums", finds it empty, and compares nothing.
std::string encode_sums(raft::NodeId member, const StateSums::Told& told);
std::optional<StateSums::Told> decode_sums(raft::NodeId member, std::string_view text);

}  // namespace etcdpp::server
