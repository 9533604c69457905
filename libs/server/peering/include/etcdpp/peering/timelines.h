#pragma once

#include <memory>
#include <mutex>
#include <optional>

#include <etcdpp/archive/timeline.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/member/ports/basics.h>
#include <etcdpp/member/ports/cluster.h>
#include <etcdpp/member/ports/reader_pool.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/net/tls.h>

namespace etcdpp::server {

/// Makes all members of a cluster archive to the same timeline. They agree over the peer port instead of through Raft,
/// because etcd members would not store the timeline or include it in their snapshots.
///
/// A member adopts the newest timeline that it or any peer has. If there is none, it asks the leader to start one. If
/// the leader runs etcd, it asks the responding member with the lowest ID. If two timelines start at the same time,
/// each is a complete backup, and all members switch to the newer one when they restart.
///
/// Threads: any. agree() waits for the other members.
class Timelines {
 public:
  Timelines(const Basics& basics, const Cluster& cluster, base::Env& env, std::shared_ptr<net::Tls> tls);

  /// Serves /etcdpp/life, also on members that do not archive. A thread of `readers` saves the timeline to disk.
  void add_endpoint(net::HttpServer& peer_port, ReaderPool& readers);

  /// Returns this member's current timeline, without contacting the peers.
  std::optional<archive::Timeline> known() const;
  /// Asks the peers for the cluster's timeline. Starts a new one unless some member has one that is newer than `ended`.
  archive::Timeline agree(const std::optional<archive::Timeline>& ended);
  /// Continues a timeline that was found in the archive, unless this member already has a newer one.
  void resume(const archive::Timeline& timeline) { adopt(timeline, timeline); }

 private:
  std::optional<archive::Timeline> of_this_cluster(const std::optional<archive::Timeline>& timeline) const;
  /// Switches to `timeline`, unless the current one is newer than `unless_after`. Returns the timeline now in use.
  archive::Timeline adopt(const archive::Timeline& timeline, const std::optional<archive::Timeline>& unless_after);
  archive::Timeline begin_after(const std::optional<archive::Timeline>& ended);

  const Basics basics_;
  const Cluster cluster_;
  base::Env& env_;
  const std::shared_ptr<net::Tls> tls_;

  mutable std::mutex mutex_;
  std::optional<archive::Timeline> timeline_ ETCDPP_GUARDED_BY(mutex_);
  std::mutex changing_;  // guards the file, so that known() never waits for the disk
};

}  // namespace etcdpp::server
