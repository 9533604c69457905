#pragma once

#include <string_view>

namespace etcdpp::base {

/// Writes the broken invariant to standard error and ends the process. Only ETCDPP_ASSERT calls it.
[[noreturn]] void assertion_failed(std::string_view condition, std::string_view what, const char* file, int line);

}  // namespace etcdpp::base

/// Checks an invariant that only a programmer's error can break. It is active in every build. Do not use it for input,
/// files or messages of peers.
#define ETCDPP_ASSERT(condition, what)                                                  \
  do {                                                                                  \
    if (!(condition)) [[unlikely]]                                                      \
      ::etcdpp::base::assertion_failed(#condition, (what), __FILE__, __LINE__);         \
  } while (false)
