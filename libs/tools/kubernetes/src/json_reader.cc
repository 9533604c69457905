#include "json_reader.h"

#include <nlohmann/json.hpp>

#include <etcdpp/kubernetes/value.h>

#include "key_order.h"

namespace etcdpp::kubernetes {

namespace {

/// Builds the document while the parser, which does not recurse, reads the text.
class Builder final : public nlohmann::json_sax<nlohmann::json> {
 public:
  explicit Builder(std::size_t max_nodes) : left_(max_nodes) {}

  bool null() override { return add(Node()); }
  bool boolean(bool yes) override { return add(yes); }
  bool number_integer(std::int64_t number) override { return add(number); }
  bool number_unsigned(std::uint64_t number) override {
    if (number > static_cast<std::uint64_t>(INT64_MAX)) return add(number);
    return add(static_cast<std::int64_t>(number));
  }
  bool number_float(double number, const std::string&) override { return add(number); }
  bool string(std::string& text) override { return add(std::move(text)); }
  bool binary(nlohmann::json::binary_t&) override { return false; }
  bool key(std::string& name) override {
    open_.back().name = std::move(name);
    return true;
  }
  bool start_object(std::size_t) override { return start(Node::Map()); }
  bool start_array(std::size_t) override { return start(Node::List()); }
  bool end_object() override {
    sort_members(*open_.back().node.map());
    return end();
  }
  bool end_array() override { return end(); }
  bool parse_error(std::size_t, const std::string&, const nlohmann::detail::exception&) override { return false; }

  Node& document() { return document_; }

 private:
  struct Open {
    Node node;
    std::string name;  ///< of the member that is read, if the node is a map
  };

  bool start(Node node) {
    if (open_.size() == static_cast<std::size_t>(kMaxDepth)) return false;
    open_.push_back({std::move(node), {}});
    return true;
  }
  bool end() {
    Node node = std::move(open_.back().node);
    open_.pop_back();
    return add(std::move(node));
  }
  bool add(Node node) {
    if (left_-- == 0) return false;
    if (open_.empty()) document_ = std::move(node);
    else if (Node::List* items = open_.back().node.list()) items->push_back(std::move(node));
    else open_.back().node.add(std::move(open_.back().name), std::move(node));
    return true;
  }

  std::vector<Open> open_;
  Node document_;
  std::size_t left_;
};

}  // namespace

std::optional<Node> read_json(std::string_view text, std::size_t max_nodes) {
  Builder builder(max_nodes);
  if (!nlohmann::json::sax_parse(text.begin(), text.end(), &builder)) return {};
  return std::move(builder.document());
}

}  // namespace etcdpp::kubernetes
