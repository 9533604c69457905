#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/member/ports/key_hasher.h>
#include <etcdpp/mvcc/compaction_hashes.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/timer_wheel.h>
#include <etcdpp/peering/peer_client.h>
#include <etcdpp/raft/types.h>

namespace etcdpp::server {

class Member;
class PeerNetwork;

/// What another member has answered about its keys.
struct PeerHash {
  mvcc::KeyValueHash of_keys;
  std::int64_t current_revision = 0;
};
/// etcdpp's answer has this header, with an index that the member had applied before it began to hash.
inline constexpr const char* kAppliedIndexHeader = "X-Etcdpp-Applied-Index";
/// The question to another member, and its answer, which is empty if there is no hash.
net::OutgoingRequest hash_question(std::int64_t revision);
std::optional<PeerHash> read_hash(const PeerAnswer& answer);
/// Why an answer says nothing about the hash `own`, or nothing if the two can be compared. `answer` is null if none came.
std::optional<std::string> why_not_comparable(const mvcc::KeyValueHash& own, const PeerAnswer* answer);
using PeerHashes = std::map<raft::NodeId, PeerHash>;

/// Whose keys are wrong according to a compaction hash of the leader. Only members with the same compact revision can be
/// compared. The result is empty if all agree, and contains raft::kNone if no majority of all `members` agrees. This is pure.
std::vector<raft::NodeId> minority_of(raft::NodeId self, const mvcc::KeyValueHash& own, const PeerHashes& others, std::size_t members);

/// etcd's checks of the leader whether all members have the same keys: --corrupt-check-time, and the feature gate
/// CompactHashCheck. For a member that differs, the CORRUPT alarm is raised, and then no member accepts requests until an
/// operator has decided. Members of etcdpp also compare themselves, which stops nobody else (StateWatch). A check logs a
/// warning for each member that it cannot compare.
///
/// Threads: the I/O thread of the peer port.
class CorruptionChecks {
 public:
  CorruptionChecks(Member& member, PeerNetwork& network, net::IoThread& thread, const KeyHasher& hasher);

 private:
  /// A check is running as long as a copy of this exists.
  using Running = std::shared_ptr<const void>;
  /// Runs a check at an interval, unless the last one is still running.
  class Clock final : private net::Timer {
   public:
    Clock(net::IoThread& thread, base::Duration interval, std::function<void(const Running&)> what);

   private:
    void on_timer() override;
    net::IoThread& thread_;
    const base::Duration interval_;
    const std::function<void(const Running&)> what_;
    std::weak_ptr<const void> running_;
  };

  void compare_present(const Running& running);
  void judge_present(const KeyHasher::Hash& before, const KeyHasher::Hash& after, const PeerHashes& others);
  void compare_compactions(const Running& running);
  void compare_compaction(std::vector<mvcc::KeyValueHash> newest_first, const Running& running);
  void ask_others(const mvcc::KeyValueHash& own, std::move_only_function<void(PeerHashes)> then);
  void raise_alarm(raft::NodeId id);

  Member& member_;
  PeerNetwork& network_;
  net::IoThread& thread_;
  const KeyHasher& hasher_;
  std::int64_t checked_compaction_ = 0;
  std::optional<Clock> present_clock_;
  std::optional<Clock> compaction_clock_;
};

}  // namespace etcdpp::server
