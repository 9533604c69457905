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

/// Lets the members of a cluster agree on its archive::Timeline. That cannot go through raft, because members of etcd
/// and their snapshots would not carry it.
///
/// A member takes the latest timeline that it or any other knows. If there is none, it asks the leader to begin one,
/// or, under a leader of etcd, the lowest member that answers. Should two timelines begin at once, each is a whole
/// backup, and the members meet in the later one at their next start.
///
/// Threads: any. agree() waits for the other members.
class Timelines {
 public:
  Timelines(const Basics& basics, const Cluster& cluster, base::Env& env, std::shared_ptr<net::Tls> tls);

  /// Members without an archive answer too. `readers` writes the file.
  void add_endpoint(net::HttpServer& peer_port, ReaderPool& readers);

  /// The timeline that this member knows.
  std::optional<archive::Timeline> known() const;
  /// The timeline of the cluster, which is a later one than `ended`.
  archive::Timeline agree(const std::optional<archive::Timeline>& ended);

 private:
  std::optional<archive::Timeline> of_this_cluster(const std::optional<archive::Timeline>& timeline) const;
  /// Takes this timeline, unless the known one is later than `unless_after`. Returns the one that is known then.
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
