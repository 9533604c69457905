#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::scrub {

/// Called with the size of each read from the device. If it returns an error, the read fails with it.
using AfterRead = std::function<base::Result<>(std::size_t bytes)>;

enum class Bypass {
  kDirect,     ///< With O_DIRECT, unless the file system refuses it.
  kDropCache,  ///< The pages are dropped from the cache before each read. The kernel keeps those that are mapped.
};

/// Opens a file read-only, bypassing the page cache, which would hide corruption on the device.
base::Result<std::unique_ptr<base::File>> open_device_file(const std::string& path, AfterRead after_read,
                                                           Bypass bypass = Bypass::kDirect);

}  // namespace etcdpp::scrub
