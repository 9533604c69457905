#pragma once

#include <cstddef>
#include <string>

namespace etcdpp::credentials {

/// Random bytes that nobody can predict, unlike those of base::Random. At most 256. Threads: any.
std::string kernel_random(std::size_t size);

}  // namespace etcdpp::credentials
