#pragma once

#include <string>

#include <etcdpp/kubernetes/document.h>

namespace etcdpp::kubernetes {

/// Writes a document as YAML, with the same bytes as kubectl: strings that YAML 1.1 takes for something else are in
/// quotes, strings with several lines are blocks, and long strings are folded after column 80. Bytes that could control
/// a terminal are escaped, and bytes that are not UTF-8 become U+FFFD, as in JSON.
///
/// The depth of the recursion is that of the document, which read_value() limits.
std::string to_yaml(const Node& document);

/// Writes several documents into one text, with `---` between them. Threads: one owner.
class YamlStream {
 public:
  /// The text that the next document adds.
  std::string next(const Node& document);

 private:
  bool first_ = true;
};

}  // namespace etcdpp::kubernetes
