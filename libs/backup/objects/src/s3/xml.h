#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace etcdpp::objects {

/// An XML element of a response. S3 and STS need no attributes.
struct XmlElement {
  std::string name{};
  std::string text{};
  std::vector<XmlElement> children{};

  /// The first child with this name, or an empty element.
  const XmlElement& operator[](std::string_view child) const;
};

/// Parses a document with Expat. The result is empty if it is malformed, declares a type or entities, is deeper than 16
/// elements, or has more than 100,000 of them.
std::optional<XmlElement> parse_xml(std::string_view document);

/// Escapes text for use as the content of an element.
std::string xml_escaped(std::string_view text);

}  // namespace etcdpp::objects
