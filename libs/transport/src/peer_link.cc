#include "peer_link.h"

#include <utility>

namespace etcdpp::transport {

PeerLink::PeerLink(Context& shared, raft::NodeId peer, std::vector<std::string> peer_urls) : context(shared), id(peer), urls(std::move(peer_urls)) {
  context.ledger.add(id);
}

PeerLink::~PeerLink() {
  context.ledger.change(id, [](PeerNumbers& numbers) {
    numbers.active_since.reset();
    numbers.takes = DatabaseForm::kBolt;
  });
}

void PeerLink::succeeded() {
  if (std::exchange(active_, true)) return;
  last_refusal_.clear();
  context.logger.info("peer became active", {{"peer-id", base::hex(id)}});
  context.ledger.change(id, [now = context.thread.now()](PeerNumbers& numbers) { numbers.active_since = now; });
}

void PeerLink::heard() {
  context.ledger.change(id, [now = context.thread.now()](PeerNumbers& numbers) { numbers.heard_at = now; });
}

void PeerLink::note(std::optional<Obstacle> obstacle) {
  if (obstacle == Obstacle(Refusal::kOtherCluster) && !std::exchange(told_of_other_cluster_, true))
    context.logger.warn("the URL of another member leads to another cluster. If one of the two was started with another --initial-cluster, --initial-cluster-token or "
                        "--initial-cluster-state than the rest, correct that, move its data directory away, and start it again",
                        {{"remote-peer-id", base::hex(id)}});
  context.ledger.change(id, [&obstacle](PeerNumbers& numbers) { numbers.obstacle = obstacle; });
}

void PeerLink::failed(std::string_view what, std::string_view why) {
  if (!std::exchange(active_, false)) return;
  context.logger.warn("peer became inactive (message send to peer failed)", {{"peer-id", base::hex(id)}, {"connection", what}, {"error", why}});
  context.ledger.change(id, [](PeerNumbers& numbers) {
    numbers.active_since.reset();
    ++numbers.times_disconnected;
  });
}

void PeerLink::refused(std::string_view what, unsigned status, std::string_view text, bool of_cluster) {
  while (text.ends_with('\n')) text.remove_suffix(1);
  const std::string refusal = std::to_string(status) + " " + base::printable(text);
  failed(what, refusal);
  // 410 answers a stream, and 403 a message. etcd also answers 403 to a message that is meant for another member.
  if (of_cluster && (status == 410 || status == 403) && text.contains("removed member")) context.member.removed_from_cluster();
  if (std::exchange(last_refusal_, refusal) == refusal) return;
  context.logger.warn("request sent was refused by remote peer",
                      {{"local-member-id", base::hex(context.options.id)}, {"remote-peer-id", base::hex(id)}, {"connection", what}, {"error", refusal}});
}

}  // namespace etcdpp::transport
