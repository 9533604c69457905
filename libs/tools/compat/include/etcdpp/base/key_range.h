#pragma once

// Deprecated: use etcdpp/base/page_bounds.h.

#include <etcdpp/base/page_bounds.h>

namespace etcdpp::base {

using KeyRange [[deprecated("use PageBounds")]] = PageBounds;

}  // namespace etcdpp::base
