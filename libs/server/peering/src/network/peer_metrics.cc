#include <etcdpp/peering/peer_metrics.h>

#include <algorithm>
#include <string>

#include <etcdpp/base/bytes.h>

namespace etcdpp::server {

namespace {

double number(std::uint64_t n) { return static_cast<double>(n); }

template <std::size_t Buckets>
void add_durations(Families& families, const std::string& name, std::string_view help, const transport::Durations<Buckets>& durations, base::Duration first, const Labels& labels) {
  const std::vector<double> bounds = exponential_bounds(std::chrono::duration<double>(first).count(), 2, Buckets);
  std::vector<std::uint64_t> counts(durations.counts.begin(), durations.counts.end());
  std::uint64_t bounded = 0;
  for (const std::uint64_t count : counts) bounded += count;
  counts.push_back(durations.count - bounded);
  families.histogram(name, help, bounds, counts, durations.sum_seconds, labels);
}

/// `direction` is "send" or "receive". As in etcd, there are no families before the first transfer.
void add_snapshots(Families& families, const std::string& direction, const transport::SnapshotNumbers& numbers, const Labels& labels) {
  if (numbers.underway + numbers.succeeded + numbers.failed == 0) return;
  const std::string name = "etcd_network_snapshot_" + direction;
  families.gauge(name + "_inflights_total", "Databases that are on their way now.", number(numbers.underway), labels);
  families.counter(name + "_success", "Databases that arrived.", number(numbers.succeeded), labels);
  families.counter(name + "_failures", "Databases that did not arrive.", number(numbers.failed), labels);
  add_durations(families, name + "_total_duration_seconds", "Time of the transfers of databases.", numbers.durations, transport::SnapshotNumbers::kFirstBucket, labels);
}

void add_contact(Families& families, const transport::PeerNumbers& peer, base::Instant now) {
  using Seconds = std::chrono::duration<double>;
  const std::string id = base::hex(peer.id);
  if (peer.heard_at)
    families.gauge("etcdpp_peer_silence_seconds", "Time since the last sign of life from another member. Up to 2 s is normal.",
                   std::max(0.0, Seconds(now - *peer.heard_at).count()), {{"From", id}});
  if (peer.obstacle)
    families.gauge("etcdpp_peer_unreachable", "1, under the reason, while this member cannot connect to another one.", 1,
                   {{"To", id}, {"reason", std::string(transport::name_of_obstacle(*peer.obstacle))}});
  if (peer.clock_difference)
    families.gauge("etcdpp_peer_clock_difference_seconds", "The least by which the clock of another member is ahead, or behind if negative.",
                   Seconds(*peer.clock_difference).count(), {{"To", id}});
}

}  // namespace

void collect_peers(raft::NodeId self, const std::vector<transport::PeerNumbers>& peers, base::Instant now, Families& families) {
  const std::string local = base::hex(self);
  // As in etcd, a member knows itself.
  families.gauge("etcd_network_known_peers", "Members that this one knows.", 1, {{"Local", local}, {"Remote", local}});
  for (const transport::PeerNumbers& peer : peers) {
    const std::string id = base::hex(peer.id);
    const Labels pair{{"Local", local}, {"Remote", id}}, to{{"To", id}}, from{{"From", id}};
    if (peer.received_failures != 0)
      families.counter("etcd_network_peer_received_failures_total", "Messages that could not be taken.", number(peer.received_failures), from);
    if (peer.id == raft::kNone) {
      add_snapshots(families, "receive", {.failed = peer.snapshots_received.failed}, {{"From", "UNKNOWN_SNAPSHOT_SENDER"}});
      continue;
    }
    families.gauge("etcd_network_known_peers", "Members that this one knows.", peer.member, pair);
    families.gauge("etcd_network_active_peers", "1 while messages pass between this member and the other.", peer.active_since ? 1 : 0, pair);
    if (peer.times_disconnected != 0)
      families.counter("etcd_network_disconnected_peers_total", "How often the connection was lost.", number(peer.times_disconnected), pair);
    families.counter("etcd_network_peer_sent_bytes_total", "Bytes of messages to other members.", number(peer.sent_bytes), to);
    families.counter("etcd_network_peer_received_bytes_total", "Bytes of messages from other members.", number(peer.received_bytes), from);
    if (peer.sent_failures != 0) families.counter("etcd_network_peer_sent_failures_total", "Messages that were lost on their way.", number(peer.sent_failures), to);
    add_durations(families, "etcd_network_peer_round_trip_time_seconds", "Round trip times to other members.", peer.round_trips, transport::PeerNumbers::kFirstRoundTripBucket, to);
    if (peer.member) add_contact(families, peer, now);
    add_snapshots(families, "send", peer.snapshots_sent, to);
    add_snapshots(families, "receive", peer.snapshots_received, from);
  }
}

}  // namespace etcdpp::server
