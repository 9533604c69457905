#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include <etcdpp/base/bytes.h>
#include <etcdpp/kubernetes/document.h>
#include <etcdpp/proto/wire.h>

#include "types.h"

namespace etcdpp::kubernetes {

/// Turns a message of Kubernetes into the document that its API would show. It decodes a single object. Hostile bytes
/// end with a problem, once the document exceeds kMaxDepth or kMaxNodes.
class ObjectDecoder {
 public:
  /// The fields of the message, in the order of kubectl.
  Node message(const Message& type, base::BytesView bytes);
  /// The reason why the result is incomplete and must not be used, or empty.
  const std::string& problem() const { return problem_; }

 private:
  void add_fields(const Message& type, base::BytesView bytes, Node::Map& out);
  bool add_value(const Field& field, const proto::WireReader& reader, Node& slot);
  bool read_value(const Field& field, const proto::WireReader& reader, Node& value);
  bool read_entry(const Field& field, base::BytesView bytes, Node& map);
  Node list(const Message& type, base::BytesView bytes);
  Node raw_json(base::BytesView bytes);
  Node absent(const Field& field);
  /// Fields that types.txt does not have, by number. If a number occurs several times, its node is a list.
  using Unknown = std::map<std::uint32_t, Node>;
  void add_unknown(const proto::WireReader& reader, Unknown& unknown);
  static void append(Unknown unknown, Node::Map& out);
  Node guess(base::BytesView bytes);
  bool count_node();

  int depth_ = 0;
  std::size_t nodes_ = 0;
  std::string problem_;
};

}  // namespace etcdpp::kubernetes
