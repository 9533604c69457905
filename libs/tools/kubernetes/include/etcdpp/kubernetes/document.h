#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace etcdpp::kubernetes {

struct Node;

/// A member of a map. It is a template only because a node contains members, which contain nodes.
template <typename Any>
struct NamedNode {
  std::string name;
  Any node;
};
using Member = NamedNode<Node>;

/// A node of a YAML or JSON document: null, a boolean, a number, a string, a list or a map.
///
/// read_value() makes documents from the values of etcd, to_yaml() writes them. A map keeps its members in the order
/// in which they were added. Maps that come from Kubernetes are in the order in which kubectl writes them. Threads: a
/// document is a plain value.
struct Node {
  using List = std::vector<Node>;
  using Map = std::vector<Member>;

  Node() = default;
  Node(std::same_as<bool> auto yes) : value(yes) {}
  Node(std::int64_t number) : value(number) {}
  Node(std::uint64_t number) : value(number) {}
  Node(double number) : value(number) {}
  Node(std::string text) : value(std::move(text)) {}
  Node(std::string_view text) : value(std::string(text)) {}
  Node(const char* text) : value(std::string(text)) {}
  Node(List items) : value(std::move(items)) {}
  Node(Map members) : value(std::move(members)) {}

  bool is_null() const { return std::holds_alternative<std::monostate>(value); }
  const std::string* text() const { return std::get_if<std::string>(&value); }
  const List* list() const { return std::get_if<List>(&value); }
  const Map* map() const { return std::get_if<Map>(&value); }
  List* list() { return std::get_if<List>(&value); }
  Map* map() { return std::get_if<Map>(&value); }

  /// Returns the member `name` of a map, or nullptr if there is no such member or this node is not a map.
  const Node* find(std::string_view name) const;
  Node* find(std::string_view name);
  /// Adds a member at the end of a map. A null node becomes a map first. The name must be new.
  void add(std::string name, Node node);

  std::variant<std::monostate, bool, std::int64_t, std::uint64_t, double, std::string, List, Map> value;
};

bool operator==(const Node& a, const Node& b);

}  // namespace etcdpp::kubernetes
