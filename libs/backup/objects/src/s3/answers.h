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

/// What the answers of S3 and STS mean. These functions are pure, and any bytes may be in an answer.

/// The error for an answer that is no success. Its code is kUnavailable if another attempt may succeed. Its context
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
