#pragma once

#include <cstdint>

#include "page.h"

namespace etcdpp::backend {

/// The root of a tree in one snapshot of the database.
struct TreeRoot {
  std::uint64_t page = kNoPage;  // none: the tree is empty
  unsigned depth = 0;
};

}  // namespace etcdpp::backend
