#include "xml.h"

#include <expat.h>

#include <algorithm>
#include <memory>
#include <utility>

#include <etcdpp/base/text.h>

namespace etcdpp::objects {
namespace {

constexpr std::size_t kMaxXmlDepth = 16;
constexpr std::size_t kMaxElements = 100'000;

/// Expat may call a handler even after it was told to stop.
struct TreeBuilder {
  static TreeBuilder& of(void* data) { return *static_cast<TreeBuilder*>(data); }

  void begin(const char* name) {
    if (open.size() > kMaxXmlDepth || ++elements > kMaxElements) return refuse();
    open.push_back({.name = name});
  }
  void end() {
    if (refused) return;
    XmlElement ended = std::move(open.back());
    open.pop_back();
    open.back().children.push_back(std::move(ended));
  }
  void refuse() {
    if (!std::exchange(refused, true)) XML_StopParser(parser, XML_FALSE);
  }

  XML_Parser parser;
  /// The first one stands for the document.
  std::vector<XmlElement> open = std::vector<XmlElement>(1);
  std::size_t elements = 0;
  bool refused = false;
};

}  // namespace

const XmlElement& XmlElement::operator[](std::string_view child) const {
  static const XmlElement none;
  const auto found = std::ranges::find(children, child, &XmlElement::name);
  return found != children.end() ? *found : none;
}

std::optional<XmlElement> parse_xml(std::string_view document) {
  // A server that needs long to answer sends blanks first.
  document = base::trimmed(document);
  const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser(XML_ParserCreate(nullptr), XML_ParserFree);
  if (!parser || document.empty()) return std::nullopt;
  TreeBuilder tree{.parser = parser.get()};
  XML_SetUserData(parser.get(), &tree);
  XML_SetElementHandler(
      parser.get(), [](void* data, const char* name, const char**) { TreeBuilder::of(data).begin(name); },
      [](void* data, const char*) { TreeBuilder::of(data).end(); });
  XML_SetCharacterDataHandler(parser.get(), [](void* data, const char* text, int size) {
    TreeBuilder::of(data).open.back().text.append(text, size);
  });
  XML_SetStartDoctypeDeclHandler(
      parser.get(), [](void* data, const char*, const char*, const char*, int) { TreeBuilder::of(data).refuse(); });
  if (XML_Parse(parser.get(), document.data(), static_cast<int>(document.size()), XML_TRUE) != XML_STATUS_OK ||
      tree.refused)
    return std::nullopt;
  return std::move(tree.open.front().children.front());
}

std::string xml_escaped(std::string_view text) {
  std::string escaped;
  for (const char c : text) escaped += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string(1, c);
  return escaped;
}

}  // namespace etcdpp::objects
