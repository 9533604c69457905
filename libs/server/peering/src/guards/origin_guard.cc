#include <etcdpp/peering/origin_guard.h>

#include <cstdlib>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/config/restored_cluster_id.h>
#include <etcdpp/peering/corruption_checks.h>
#include <etcdpp/state/errc.h>

#include "client/peer_versions.h"

namespace etcdpp::server {

void ask_about_store(const AskPeer& ask, std::uint64_t cluster_id, std::function<void(PeerStore)> done) {
  ask({.target = "/version"}, [ask, cluster_id, done = std::move(done)](const base::Result<PeerAnswer>& told) {
    if (!told || told->status != 200) return done(PeerStore::kUnknown);
    // That answer does not say who gives it. Hashing is quick only if the store is empty.
    const bool has_version = read_versions(*told).cluster.has_value();
    ask(has_version ? net::OutgoingRequest{.target = "/members"} : hash_question(0),
        [cluster_id, has_version, done](const base::Result<PeerAnswer>& answer) {
          if (!answer) return done(PeerStore::kUnknown);
          const std::uint64_t theirs = std::strtoull(answer->header("X-Etcd-Cluster-ID").c_str(), nullptr, 16);
          if (config::is_restored_cluster_id(theirs, cluster_id)) return done(PeerStore::kRestored);
          if (theirs != cluster_id) return done(PeerStore::kUnknown);
          if (has_version) return done(PeerStore::kUsed);
          const auto hash = read_hash(*answer);
          if (!hash) return done(PeerStore::kUnknown);
          done(hash->current_revision > 1 ? PeerStore::kUsed : PeerStore::kEmpty);
        });
  });
}

OriginGuard::OriginGuard(raft::Index first_entries, Ports ports)
    : first_entries_(first_entries), ports_(std::move(ports)), settled_(first_entries == 0) {}

bool OriginGuard::in_doubt() const {
  return !settled_ && ports_.applied <= first_entries_;
}

void OriginGuard::ask(raft::NodeId id, std::function<void()> if_empty) {
  const AskPeer ask = [this, id](net::OutgoingRequest request, Done<PeerAnswer> done) {
    ports_.ask(id, std::move(request), std::move(done));
  };
  ask_about_store(ask, ports_.cluster_id, [this, id, if_empty = std::move(if_empty)](PeerStore store) {
    if (store == PeerStore::kUsed && !met_data_.exchange(true)) {
      ports_.logger.info("another member has data, and this one has none; it waits for a leader that sends them",
                         {{"remote-peer-id", base::hex(id)}});
    }
    if (store == PeerStore::kRestored && !met_data_.exchange(true)) ports_.on_restored_peer();
    if (store == PeerStore::kEmpty && !met_data_) if_empty();
  });
}

bool OriginGuard::admits_outgoing(const raft::Message& message) {
  const bool campaigns = message.type == raft::MessageType::kPreVote || message.type == raft::MessageType::kVote;
  if (!campaigns || !in_doubt()) return true;
  if (!met_data_) ask(message.to, [this, message] { ports_.send(message); });
  return false;
}

bool OriginGuard::admits_incoming(raft::Message& message) {
  if (!in_doubt()) return true;
  const bool appends = message.type == raft::MessageType::kApp;
  // A heartbeat commits only what this member has acknowledged, so the doubt had ended before a restart.
  const bool acknowledged = message.type == raft::MessageType::kHeartbeat && message.commit != 0;
  if (acknowledged || (appends && message.index == 0)) settled_ = true;
  if (!appends || settled_) return true;
  // A rejection promises nothing, so it need not wait for the disk.
  ports_.send({.type = raft::MessageType::kAppResp,
               .to = message.from,
               .from = message.to,
               .term = message.term,
               .index = message.index,
               .reject = true});
  message = {.type = raft::MessageType::kHeartbeat, .to = message.to, .from = message.from, .term = message.term};
  return true;
}

base::Result<> OriginGuard::admit_snapshot(raft::Message& message) {
  if (!in_doubt() || message.snapshot->metadata.index > first_entries_) return {};
  // With a tiny --snapshot-count, an empty leader has dropped its first entries too.
  ask(message.from, [this] { settled_ = true; });
  return base::Error(
      Errc::kCannotJoin,
      "the leader was restored from a snapshot, and this member has begun empty. It gets the data when a "
      "majority of restored members runs. Or stop it, remove its data directory, which has no data, "
      "and start it again");
}

}  // namespace etcdpp::server
