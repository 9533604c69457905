#include <etcdpp/kubernetes/changes.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>

namespace etcdpp::kubernetes {

namespace {

/// Compares two documents, and lists the deepest nodes that differ.
class Comparison {
 public:
  explicit Comparison(Sides sides) : sides_(sides) {}

  void compare(const std::string& path, const Node* first, const Node* second) {
    if (first && second) {
      if (*first == *second) return;
      if (first->map() && second->map()) return compare_maps(path, *first->map(), *second->map());
      if (first->list() && second->list()) return compare_items(path, *first->list(), *second->list());
    }
    Node change;
    change.add("field", path);
    if (first) change.add(sides_.first, *first);
    if (second) change.add(sides_.second, *second);
    changes_.push_back(std::move(change));
  }

  Node::List take() { return std::move(changes_); }

 private:
  static std::string member_path(const std::string& path, std::string_view name) {
    const bool plain = !name.empty() && name.find_first_of(".[] ") == std::string_view::npos;
    if (!plain) return path + "[" + std::string(name) + "]";
    return path.empty() ? std::string(name) : path + "." + std::string(name);
  }

  using Named = std::vector<std::pair<std::string_view, const Node*>>;

  /// Compares nodes with the same name. What only the second side has comes last.
  void compare_named(const Named& first, const Named& second, const std::function<std::string(std::string_view)>& path_of) {
    std::map<std::string_view, const Node*> partners(second.begin(), second.end());
    for (const auto& [name, node] : first) {
      const auto partner = partners.find(name);
      compare(path_of(name), node, partner == partners.end() ? nullptr : partner->second);
      if (partner != partners.end()) partners.erase(partner);
    }
    for (const auto& [name, node] : second)
      if (partners.contains(name)) compare(path_of(name), nullptr, node);
  }

  void compare_maps(const std::string& path, const Node::Map& first, const Node::Map& second) {
    const auto named = [](const Node::Map& members) {
      Named out;
      for (const Member& member : members) out.emplace_back(member.name, &member.node);
      return out;
    };
    compare_named(named(first), named(second), [&](std::string_view name) { return member_path(path, name); });
  }

  /// Containers, ports and many other items have names. The result is empty if an item has none, or that of another one.
  static Named named_items(const Node::List& items) {
    Named out;
    std::set<std::string_view> names;
    for (const Node& item : items) {
      const Node* name = item.find("name");
      if (!name || !name->text() || !names.insert(*name->text()).second) return {};
      out.emplace_back(*name->text(), &item);
    }
    return out;
  }

  void compare_items(const std::string& path, const Node::List& first, const Node::List& second) {
    const Named named_first = named_items(first), named_second = named_items(second);
    const std::size_t before = changes_.size();
    if (!named_first.empty() && !named_second.empty())
      compare_named(named_first, named_second, [&](std::string_view name) { return path + "[" + std::string(name) + "]"; });
    if (changes_.size() == before) compare_lists(path, first, second);  // there are no names, or only the order differs
  }
  void compare_lists(const std::string& path, const Node::List& first, const Node::List& second) {
    for (std::size_t i = 0; i < std::max(first.size(), second.size()); ++i)
      compare(path + "[" + std::to_string(i) + "]", i < first.size() ? &first[i] : nullptr, i < second.size() ? &second[i] : nullptr);
  }

  const Sides sides_;
  Node::List changes_;
};

/// Removes the record of who manages which field.
void remove_managers(Node& object) {
  Node* metadata = object.find("metadata");
  if (metadata && metadata->map()) std::erase_if(*metadata->map(), [](const Member& member) { return member.name == "managedFields"; });
}

/// Marks the contents of `second` that differ from `first`, so that the difference is visible when both are starred.
void star_differences(const Node& first, const Node& second, Node& starred) {
  for (const char* field : {"data", "stringData"}) {
    const Node* before = first.find(field);
    const Node* after = second.find(field);
    Node* shown = starred.find(field);
    if (!before || !after || !after->map() || !shown || !shown->map()) continue;
    for (const Member& member : *after->map()) {
      const Node* old = before->find(member.name);
      if (old && !(*old == member.node)) *shown->find(member.name) = "*** (changed)";
    }
  }
}

}  // namespace

Node differences(base::BytesView key, base::BytesView first, base::BytesView second, Secrets secrets, Sides sides) {
  Node a = describe(key, first, Secrets::kShown), b = describe(key, second, Secrets::kShown);
  if (secrets == Secrets::kStarred) {
    Node starred_a = describe(key, first, secrets), starred_b = describe(key, second, secrets);
    const Node* kind = a.find("kind");
    if (kind && kind->text() && *kind->text() == "Secret") star_differences(a, b, starred_b);
    a = std::move(starred_a);
    b = std::move(starred_b);
  }
  Node plain_a = a, plain_b = b;
  remove_managers(plain_a);
  remove_managers(plain_b);
  Comparison comparison(sides);
  if (plain_a == plain_b) comparison.compare("", &a, &b);
  else comparison.compare("", &plain_a, &plain_b);
  return comparison.take();
}

void ValueHistory::put(base::BytesView value, Node& record) {
  if (last_) record.add("changes", differences(key_, *last_, value, secrets_, {"before", "after"}));
  else record.add("object", describe(key_, value, secrets_));
  last_ = base::Bytes(value);
}

}  // namespace etcdpp::kubernetes
