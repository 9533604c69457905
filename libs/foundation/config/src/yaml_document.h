#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/result.h>

namespace etcdpp::config {

/// A value of a YAML document, with the type that etcd gives it. Aliases share their value.
struct YamlValue {
  enum class Kind { kNull, kBoolean, kInteger, kFraction, kText, kList, kMap };
  using Pointer = std::shared_ptr<const YamlValue>;

  Kind kind = Kind::kNull;
  std::size_t line = 0;
  /// A scalar as the file has it, without its quotes.
  std::string written;
  /// "true" or "false", the decimal digits of an integer, or the text.
  std::string value;
  std::vector<Pointer> items;
  std::map<std::string, Pointer> entries;

  /// The entries whose key is `key` in any case, in the order in which etcd applies them.
  std::vector<Pointer> find(std::string_view key) const;
};

/// Reads the first document of a text as etcd does, which turns YAML 1.1 into JSON. So `on` and `no` are booleans,
/// `010` is 8, and `1e3` is 1000. Of repeated keys the last one counts, and `<<` merges maps. libyaml reads the syntax;
/// Go's parser is a port of it.
///
/// Errors: Errc::kInvalidFile, with the line. Limits: 100 levels, and a million merged entries.
base::Result<YamlValue::Pointer> parse_yaml(std::string_view text);

}  // namespace etcdpp::config
