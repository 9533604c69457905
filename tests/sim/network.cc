#include "network.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include <etcdpp/raft/describe.h>

namespace etcdpp::sim {

Cut Cut::between(MachineSet here, MachineSet there, bool here_deaf, bool there_deaf) {
  Cut cut;
  for (std::size_t i = 0; i < kMostMachines; ++i) {
    if (there_deaf && (here >> i & 1)) cut.to[i] |= there;
    if (here_deaf && (there >> i & 1)) cut.to[i] |= here;
  }
  return cut;
}

void Network::mend(const Cut& cut) {
  const auto found = std::ranges::find(cuts_, cut.to, &Cut::to);
  if (found != cuts_.end()) cuts_.erase(found);
}

bool Network::passes(std::size_t from, std::size_t to) const {
  return std::ranges::none_of(cuts_, [=](const Cut& cut) { return cut.to[from] >> to & 1; });
}

std::optional<std::size_t> Network::machine_of(raft::NodeId id) const {
  const auto found = machines_.find(id);
  if (found == machines_.end()) return {};
  return found->second;
}

void Network::send(std::size_t from, std::vector<raft::Message> messages) {
  for (raft::Message& message : messages) {
    // Nobody may be at the address of a member that has been added.
    const auto to = machine_of(message.to);
    if (!to || !passes(from, *to)) continue;
    if (random_.below(1000) < weather_.lost && !(spares_proposals_ && message.type == raft::MessageType::kProp)) {
      if (trace_.printed()) trace_.note("the network loses " + raft::describe(message));
      continue;
    }
    // The transport never sends a proposal again, because it would then be applied twice.
    if (random_.below(1000) < weather_.repeated && message.type != raft::MessageType::kProp) post(from, *to, message);
    post(from, *to, std::move(message));
  }
}

void Network::carry(std::size_t from, std::size_t to, Agenda::Event arrive) {
  if (passes(from, to) && random_.below(1000) >= weather_.lost) travel(from, to, std::move(arrive));
}

void Network::post(std::size_t from, std::size_t to, raft::Message message) {
  travel(from, to, [this, from, to, message = std::move(message)]() mutable {
    trace_.number(static_cast<std::uint64_t>(message.type) << 32 | from << 16 | to);
    trace_.number(message.index);
    if (trace_.printed()) {
      trace_.about(fmt::format("m{}", to + 1));
      trace_.note(fmt::format("gets from m{}: {}", from + 1, raft::describe(message)));
    }
    deliver_(to, std::move(message));
  });
}

void Network::travel(std::size_t from, std::size_t to, Agenda::Event arrive) {
  const auto longest = static_cast<std::uint64_t>(weather_.latency.count()) << random_.below(weather_.doublings + 1);
  Link& link = links_[from][to];
  base::Instant arrival = agenda_.now() + link.distance + base::Duration(longest / 2 + random_.below(longest / 2 + 1));
  if (weather_.ordered) arrival = std::max(arrival, link.last);
  link.last = std::max(link.last, arrival);
  most_under_way_ = std::max(most_under_way_, ++link.under_way);
  agenda_.after(arrival - agenda_.now(), [this, from, to, arrive = std::move(arrive)]() mutable {
    --links_[from][to].under_way;
    if (!passes(from, to)) return;
    ++delivered_;
    arrive();
  });
}

}  // namespace etcdpp::sim
