#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/member/ports/low_priority_threads.h>
#include <etcdpp/metrics/families.h>
#include <etcdpp/mvcc/compaction_hashes.h>
#include <etcdpp/peering/message_filters.h>
#include <etcdpp/peering/shadow/comparison.h>
#include <etcdpp/peering/shadow/message_filter.h>
#include <etcdpp/state/cluster_version.h>

namespace etcdpp::server {

class Member;
class PeerNetwork;

/// The work of a member with --shadow (docs/operations/shadow.md): it follows the voters' version, and compares its
/// keys with theirs. This ends if the member is promoted. What a shadow must not do depends on MemberState::shadow.
///
/// etcd applies no writes while it hashes its current keys, so the shadow asks for that only if the database is small.
/// At any size, it compares the hashes that members compute during their compactions and keep in memory.
///
/// Threads: it has a low-priority thread. Construct it before the member's threads run, and call stop() before the
/// network stops. Any thread may call the other functions.
class Shadow final : public MessageFilter {
 public:
  /// `on_difference` runs once, in the shadow's thread, after the member was set to diverged.
  Shadow(Member& member, PeerNetwork& network, base::Env& env, std::function<void()> on_difference);

  base::Result<> start();
  void stop() { thread_.join(); }

  bool admits_incoming(raft::Message& message) override;
  bool admits_outgoing(const raft::Message& message) override;
  /// The server version to report to peers: that of the oldest voter, so that the shadow never affects an upgrade.
  Version version() const;
  /// If the member has diverged as a shadow, returns its last match. Later base snapshots are suspect.
  std::optional<ShadowRecord> difference() const;
  void collect(Families& families) const;

 private:
  /// A hash of the shadow, and a Raft index that it includes, or 0.
  struct Sample {
    mvcc::KeyValueHash hash;
    std::uint64_t index = 0;
  };

  void run();
  void follow_versions();
  void compare_compactions();
  void compare_current_keys();
  base::Result<Sample> hash_current_keys();
  /// Returns false if the voters' responses allow no verdict.
  bool compare(const Sample& sample);
  ShadowComparison ask_voters(const mvcc::KeyValueHash& own);
  /// The followers take turns, and the leader comes last.
  std::vector<raft::NodeId> voters_in_turn() const;
  void note_dissent(const mvcc::KeyValueHash& own, const ShadowComparison& comparison);
  ShadowRecord record() const;
  void save(const ShadowRecord& updated);

  Member& member_;
  PeerNetwork& network_;
  base::Env& env_;
  const std::function<void()> on_difference_;
  const raft::Term term_at_start_;
  ShadowMessageFilter filter_;
  std::atomic<bool> only_compactions_{false};

  mutable std::mutex mutex_;
  ShadowRecord record_ ETCDPP_GUARDED_BY(mutex_);
  Version oldest_voter_ ETCDPP_GUARDED_BY(mutex_) = kEtcd35;
  /// The voters whose latest hash differed from the shadow's, and had no quorum.
  std::set<raft::NodeId> dissenters_ ETCDPP_GUARDED_BY(mutex_);

  // Only the shadow's thread uses these.
  std::size_t round_ = 0;
  std::int64_t compared_compaction_ = 0;
  /// Kept for the next round. If the shadow's revisions run ahead, the voters can never hash its newest one.
  std::optional<Sample> undecided_;

  LowPriorityThreads thread_{"shadow"};
};

}  // namespace etcdpp::server
