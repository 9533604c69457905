#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/objects/store.h>

#include "addresses.h"
#include "xml.h"

namespace etcdpp::objects {

/// Pure functions that interpret the responses of S3 and STS. They accept any input.

/// The error for an unsuccessful response. Its code is kUnavailable if another attempt may succeed. Its context
/// has the status, the server's reason without `secrets`, and advice.
base::Error error_of_answer(unsigned status, const XmlElement& document, const std::vector<std::string>& secrets);

/// An object with its whole key. `version` is empty unless versions were listed.
struct ListedObject {
  Object object;
  std::string version{};
};

/// A response to ListObjectsV2 or ListObjectVersions.
struct ListPage {
  /// The versions of a key come newest first. Delete markers are left out.
  std::vector<ListedObject> objects{};
  /// The parameters that request the next page. There are none on the last page.
  Query next{};
};
/// The result is empty if the page is malformed.
std::optional<ListPage> read_list_page(const XmlElement& document);

std::optional<std::uint64_t> parse_size(std::string_view text);

}  // namespace etcdpp::objects
