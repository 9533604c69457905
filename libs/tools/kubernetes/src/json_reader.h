#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include <etcdpp/kubernetes/document.h>

namespace etcdpp::kubernetes {

/// Reads JSON. The result is empty if the text is not JSON, is nested more deeply than kMaxDepth, or has more than
/// `max_nodes` nodes. The members of maps are in the order of kubectl.
std::optional<Node> read_json(std::string_view text, std::size_t max_nodes);

}  // namespace etcdpp::kubernetes
