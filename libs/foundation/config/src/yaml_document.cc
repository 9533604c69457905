#include "yaml_document.h"

#include <algorithm>
#include <ranges>

#include <yaml.h>

#include <etcdpp/config/errc.h>

#include "yaml_scalar.h"

namespace etcdpp::config {
namespace {

constexpr int kDeepestYaml = 100;
constexpr std::size_t kMaxMerged = 1'000'000;

base::Error yaml_error(std::size_t line, const std::string& what) {
  return {Errc::kInvalidFile, "error converting YAML to JSON: yaml: line " + std::to_string(line) + ": " + what};
}

std::string yaml_text(const yaml_char_t* text) {
  return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

/// Builds values from libyaml's events.
class YamlReader {
 public:
  explicit YamlReader(std::string_view text) {
    yaml_parser_initialize(&parser_);
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(text.empty() ? "" : text.data()),
                                 text.size());
  }
  YamlReader(const YamlReader&) = delete;
  YamlReader& operator=(const YamlReader&) = delete;
  ~YamlReader() {
    yaml_event_delete(&event_);
    yaml_parser_delete(&parser_);
  }

  base::Result<YamlValue::Pointer> document() {
    ETCDPP_TRY(advance());  // the start of the stream
    ETCDPP_TRY(advance());
    if (event_.type == YAML_STREAM_END_EVENT) return std::make_shared<const YamlValue>();
    ETCDPP_TRY(advance());
    return value(0);
  }

 private:
  using Kind = YamlValue::Kind;

  std::size_t line() const { return event_.start_mark.line + 1; }

  base::Result<> advance() {
    yaml_event_delete(&event_);
    if (yaml_parser_parse(&parser_, &event_) == 1) return {};
    const std::string problem = parser_.problem == nullptr ? "out of memory" : parser_.problem;
    if (parser_.error == YAML_READER_ERROR)
      return base::Error(Errc::kInvalidFile, "error converting YAML to JSON: yaml: byte " +
                                                 std::to_string(parser_.problem_offset) + ": " + problem +
                                                 "; save the file as UTF-8");
    if (parser_.context == nullptr) return yaml_error(parser_.problem_mark.line + 1, problem);
    return yaml_error(parser_.problem_mark.line + 1, problem + " " + parser_.context + " that begins in line " +
                                                         std::to_string(parser_.context_mark.line + 1));
  }

  /// Reads the value that begins with the present event, and goes on to the event after it.
  base::Result<YamlValue::Pointer> value(int depth) {
    if (depth > kDeepestYaml) return yaml_error(line(), "the values are nested too deeply");
    if (event_.type == YAML_ALIAS_EVENT) {
      const std::string name = yaml_text(event_.data.alias.anchor);
      const auto found = anchors_.find(name);
      if (found == anchors_.end()) return yaml_error(line(), "unknown anchor '" + name + "' referenced");
      ETCDPP_TRY(advance());
      return found->second;
    }
    auto made = std::make_shared<YamlValue>();
    made->line = line();
    std::string anchor;
    if (event_.type == YAML_SCALAR_EVENT) {
      const auto& scalar = event_.data.scalar;
      anchor = yaml_text(scalar.anchor);
      made->written.assign(reinterpret_cast<const char*>(scalar.value), scalar.length);
      if (const auto wrong = resolve_scalar(yaml_text(scalar.tag), scalar.style == YAML_PLAIN_SCALAR_STYLE, *made))
        return yaml_error(line(), *wrong);
    } else if (event_.type == YAML_SEQUENCE_START_EVENT) {
      anchor = yaml_text(event_.data.sequence_start.anchor);
      ETCDPP_TRY(list(*made, depth));
    } else {
      anchor = yaml_text(event_.data.mapping_start.anchor);
      ETCDPP_TRY(map(*made, depth));
    }
    ETCDPP_TRY(advance());
    if (!anchor.empty()) anchors_[anchor] = made;
    return made;
  }

  base::Result<> list(YamlValue& out, int depth) {
    out.kind = Kind::kList;
    ETCDPP_TRY(advance());
    while (event_.type != YAML_SEQUENCE_END_EVENT) {
      ETCDPP_ASSIGN(YamlValue::Pointer item, value(depth + 1));
      out.items.push_back(std::move(item));
    }
    return {};
  }

  base::Result<> map(YamlValue& out, int depth) {
    out.kind = Kind::kMap;
    ETCDPP_TRY(advance());
    while (event_.type != YAML_MAPPING_END_EVENT) {
      const bool plain = event_.type == YAML_SCALAR_EVENT && event_.data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
      ETCDPP_ASSIGN(const YamlValue::Pointer key, value(depth + 1));
      ETCDPP_ASSIGN(YamlValue::Pointer item, value(depth + 1));
      if (key->kind == Kind::kNull || key->kind == Kind::kList || key->kind == Kind::kMap)
        return yaml_error(key->line, "invalid map key; a key must be a word");
      if (!plain || key->written != "<<") {
        out.entries[key->value] = std::move(item);
      } else if (item->kind != Kind::kList) {
        ETCDPP_TRY(merge(*item, out));
      } else {
        for (const auto& each : std::views::reverse(item->items)) ETCDPP_TRY(merge(*each, out));
      }
    }
    return {};
  }

  /// As in Go, and unlike the specification, a merged entry replaces one that stands before it.
  base::Result<> merge(const YamlValue& from, YamlValue& into) {
    if (from.kind != Kind::kMap)
      return yaml_error(from.line, "map merge requires map or sequence of maps as the value");
    merged_ += from.entries.size() + 1;
    if (merged_ > kMaxMerged) return yaml_error(line(), "document contains excessive aliasing");
    for (const auto& [key, item] : from.entries) into.entries[key] = item;
    return {};
  }

  yaml_parser_t parser_{};
  yaml_event_t event_{};
  std::map<std::string, YamlValue::Pointer> anchors_;
  std::size_t merged_ = 0;
};

}  // namespace

std::vector<YamlValue::Pointer> YamlValue::find(std::string_view key) const {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
  std::vector<Pointer> found;
  for (const auto& [name, item] : entries)
    if (std::ranges::equal(name, key, {}, lower, lower)) found.push_back(item);
  return found;
}

base::Result<YamlValue::Pointer> parse_yaml(std::string_view text) {
  return YamlReader(text).document();
}

}  // namespace etcdpp::config
