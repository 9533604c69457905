#include "directory.h"

#include <utility>

namespace etcdpp::transport {

void Directory::add_peer(raft::NodeId id, std::vector<std::string> urls) {
  if (closed_ || id == context_.options.id || id == raft::kNone || peers_.contains(id)) return;
  context_.logger.info("added remote peer", {{"local-member-id", base::hex(context_.options.id)}, {"remote-peer-id", base::hex(id)}, {"remote-peer-urls", urls}});
  peers_[id] = std::make_unique<Peer>(context_, id, std::move(urls));
  context_.ledger.change(id, [](PeerNumbers& numbers) { numbers.member = true; });
}

void Directory::update_peer(raft::NodeId id, std::vector<std::string> urls) {
  if (Remote* const remote = find_remote(id)) remote->link.urls.update(std::move(urls));
}

void Directory::remove_peer(raft::NodeId id) {
  remotes_.erase(id);
  const bool was_peer = peers_.erase(id) != 0;
  context_.ledger.remove(id);
  if (!was_peer) return;
  context_.logger.info("removed remote peer", {{"local-member-id", base::hex(context_.options.id)}, {"removed-remote-peer-id", base::hex(id)}});
}

void Directory::add_remote(raft::NodeId id, std::vector<std::string> urls) {
  if (closed_ || id == context_.options.id || id == raft::kNone || urls.empty() || find_remote(id) || remotes_.size() == Transport::kMostRemotes) return;
  context_.logger.info("added remote peer", {{"local-member-id", base::hex(context_.options.id)}, {"remote-peer-id", base::hex(id)}, {"remote-peer-urls", urls}});
  remotes_[id] = std::make_unique<Remote>(context_, id, std::move(urls));
}

Peer* Directory::find_peer(raft::NodeId id) const {
  const auto peer = peers_.find(id);
  return peer == peers_.end() ? nullptr : peer->second.get();
}

Remote* Directory::find_remote(raft::NodeId id) const {
  if (Peer* const peer = find_peer(id)) return &peer->remote;
  const auto remote = remotes_.find(id);
  return remote == remotes_.end() ? nullptr : remote->second.get();
}

void Directory::send(std::vector<raft::Message> messages) {
  for (raft::Message& message : messages) {
    if (Peer* const peer = find_peer(message.to)) peer->send(std::move(message));
    else if (Remote* const remote = find_remote(message.to)) remote->send(std::move(message));
    else context_.report_not_sent(message);
  }
  for (const auto& [id, peer] : peers_) peer->flush();
}

void Directory::go_on_with_snapshot(raft::NodeId to, const PieceQueue& database) {
  // A remote may have become a peer since the transfer began.
  if (Peer* const peer = find_peer(to)) peer->remote.snapshots.go_on(database);
  if (const auto remote = remotes_.find(to); remote != remotes_.end()) remote->second->snapshots.go_on(database);
}

void Directory::close() {
  closed_ = true;
  peers_.clear();
  remotes_.clear();
}

}  // namespace etcdpp::transport
