#include <etcdpp/kubernetes/document.h>

#include <algorithm>

namespace etcdpp::kubernetes {

const Node* Node::find(std::string_view name) const { return const_cast<Node*>(this)->find(name); }

Node* Node::find(std::string_view name) {
  Map* members = map();
  if (!members) return nullptr;
  const auto there = std::ranges::find(*members, name, &Member::name);
  return there == members->end() ? nullptr : &there->node;
}

void Node::add(std::string name, Node node) {
  if (is_null()) value = Map();
  std::get<Map>(value).push_back({std::move(name), std::move(node)});
}

bool operator==(const Node& a, const Node& b) {
  if (a.value.index() != b.value.index()) return false;
  if (const Node::List* items = a.list()) return std::ranges::equal(*items, *b.list());
  if (const Node::Map* members = a.map())
    return std::ranges::equal(*members, *b.map(), [](const Member& x, const Member& y) { return x.name == y.name && x.node == y.node; });
  if (const std::string* text = a.text()) return *text == *b.text();
  if (const bool* yes = std::get_if<bool>(&a.value)) return *yes == std::get<bool>(b.value);
  if (const std::int64_t* number = std::get_if<std::int64_t>(&a.value)) return *number == std::get<std::int64_t>(b.value);
  if (const std::uint64_t* number = std::get_if<std::uint64_t>(&a.value)) return *number == std::get<std::uint64_t>(b.value);
  if (const double* number = std::get_if<double>(&a.value)) return *number == std::get<double>(b.value);
  return true;
}

}  // namespace etcdpp::kubernetes
