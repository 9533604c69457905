#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

namespace etcdpp::server {

/// A queue in which connections take turns, so that each one gets an equal share of the cost that is served.
///
/// This is self-clocked fair queueing. The first item of each connection has a tag: its cost plus the tag that was
/// served last. The smallest tag goes next. So a cheap item of a quiet connection goes first, a lone connection gets
/// everything, and no item starves. The items of one connection keep their order. An item that is removed without being
/// served costs its connection nothing.
///
/// Threads: one at a time; the class is pure. Limits: the owner bounds size() or cost(). Operations on one item take
/// logarithmic time.
template <typename Item>
class FairQueue {
 public:
  /// See net::GrpcCall::connection_id().
  using Connection = std::uint64_t;
  /// Identifies an item. It is never 0, and never reused.
  using Ticket = std::uint64_t;

  /// A cost of 0 counts as 1.
  Ticket push(Connection connection, std::uint64_t cost, Item item) {
    cost = std::max<std::uint64_t>(cost, 1);
    const Ticket ticket = ++last_ticket_;
    entries_.emplace(ticket, Entry{connection, cost, std::move(item)});
    Flow& flow = flows_[connection];
    if (flow.tickets.empty()) {
      flow.start = served_tag_;
      turns_.emplace(flow.start + cost, ticket);
    }
    flow.tickets.insert(ticket);
    set_cost(connection, flow, flow.cost + cost);
    return ticket;
  }

  /// Serves the item whose turn it is.
  std::optional<Item> pop() {
    if (empty()) return std::nullopt;
    const auto [tag, ticket] = *turns_.begin();
    served_tag_ = std::max(served_tag_, tag);
    return remove(ticket, /*served=*/true);
  }

  /// Removes an item without serving it. The result is empty if the item has already left.
  std::optional<Item> erase(Ticket ticket) {
    if (!entries_.contains(ticket)) return std::nullopt;
    return remove(ticket, /*served=*/false);
  }
  /// Removes all items for which `unwanted(item)` holds, and returns them in order of arrival.
  template <typename Predicate>
  std::vector<Item> erase_if(const Predicate& unwanted) {
    std::vector<Item> erased;
    for (auto it = entries_.cbegin(); it != entries_.cend();) {
      const auto current = it++;
      if (unwanted(current->second.item)) erased.push_back(remove(current->first, /*served=*/false));
    }
    return erased;
  }

  /// The first item of a connection that has items.
  Ticket first_of(Connection connection) const { return *flows_.at(connection).tickets.begin(); }
  /// The item that pop() would serve, or 0.
  Ticket next() const { return empty() ? 0 : turns_.begin()->second; }
  /// The newest item of the connection with the highest waiting cost, or 0. Erase it when the queue is too long.
  Ticket newest_of_heaviest() const { return empty() ? 0 : *flows_.at(by_cost_.rbegin()->second).tickets.rbegin(); }
  /// The item must be in the queue.
  const Item& at(Ticket ticket) const { return entries_.at(ticket).item; }

  bool has_items_of(Connection connection) const { return flows_.contains(connection); }
  bool empty() const { return entries_.empty(); }
  std::size_t size() const { return entries_.size(); }
  /// The total cost of the waiting items.
  std::uint64_t cost() const { return cost_; }

 private:
  struct Entry {
    Connection connection = 0;
    std::uint64_t cost = 0;
    Item item;
  };
  /// The waiting items of one connection.
  struct Flow {
    std::set<Ticket> tickets;
    std::uint64_t start = 0;  // the tag of the first item, less its cost
    std::uint64_t cost = 0;
  };

  Item remove(Ticket ticket, bool served) {
    const auto found = entries_.find(ticket);
    Entry entry = std::move(found->second);
    entries_.erase(found);
    Flow& flow = flows_.at(entry.connection);
    const bool was_first = turns_.erase({flow.start + entry.cost, ticket}) != 0;
    flow.tickets.erase(ticket);
    set_cost(entry.connection, flow, flow.cost - entry.cost);
    if (flow.tickets.empty()) {
      flows_.erase(entry.connection);
    } else if (was_first) {
      if (served) flow.start = served_tag_;
      const Ticket first = *flow.tickets.begin();
      turns_.emplace(flow.start + entries_.at(first).cost, first);
    }
    return std::move(entry.item);
  }

  void set_cost(Connection connection, Flow& flow, std::uint64_t cost) {
    by_cost_.erase({flow.cost, connection});
    cost_ = cost_ - flow.cost + cost;
    flow.cost = cost;
    if (cost != 0) by_cost_.emplace(cost, connection);
  }

  std::map<Ticket, Entry> entries_;
  std::unordered_map<Connection, Flow> flows_;
  std::set<std::pair<std::uint64_t, Ticket>> turns_;  // the first item of each flow, by tag
  std::set<std::pair<std::uint64_t, Connection>> by_cost_;
  std::uint64_t served_tag_ = 0;
  std::uint64_t cost_ = 0;
  Ticket last_ticket_ = 0;
};

}  // namespace etcdpp::server
