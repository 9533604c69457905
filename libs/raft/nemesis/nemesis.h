#pragma once

#include <cstdint>
#include <string>

namespace etcdpp::raft::nemesis {

/// The number of events in a run. They show whether the nemesis has disturbed enough.
struct Totals {
  std::uint64_t steps = 0;
  std::uint64_t committed = 0;
  std::uint64_t elections = 0;
  std::uint64_t crashes = 0;
  std::uint64_t conf_changes = 0;
  std::uint64_t snapshots = 0;
  std::uint64_t reads = 0;
  std::uint64_t transfers = 0;
  std::uint64_t lost_logs = 0;
};

/// Whether nodes also lose their logs, any number of them and at any time, and return under a floor.
enum class Logs : std::uint8_t { kKept, kLost };

/// Runs a cluster of up to seven nodes in one thread. The seed decides the order of events. Messages are lost,
/// duplicated, reordered and held back by partitions. Members are added and removed, also as learners. Logs are
/// compacted, snapshots are sent, the leadership is transferred, and there are reads.
///
/// In half of the runs, storage is asynchronous. Disks and applications may then be much slower than the network, and
/// hang for longer than an election takes. A crash loses what was not synced, except for a random part of its beginning.
/// The transfer of a snapshot may begin late, and then sends a newer state than the one that raft has named.
///
/// After every step, raft's guarantees are checked. At the end, all nodes are up and connected, and a new entry must be
/// committed everywhere. The result is the first violation as a sentence, or empty. The same seed always gives the same
/// run.
std::string run(std::uint64_t seed, Totals& totals, Logs logs = Logs::kKept);

}  // namespace etcdpp::raft::nemesis
