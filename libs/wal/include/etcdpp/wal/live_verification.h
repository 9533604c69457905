#pragma once

#include <memory>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::wal {

/// These functions verify the segments of a log while a member writes it. They read only what was durable before they
/// began, so a write in progress is never taken for damage. Threads: any. Errors: those of a start, and of reading.

/// Verifies a complete segment, and that `next` continues its checksum.
base::Result<> verify_followed_segment(std::unique_ptr<base::File> segment, std::unique_ptr<base::File> next);
/// Verifies the newest segment up to its last seal.
base::Result<> verify_newest_segment(std::unique_ptr<base::File> segment);

}  // namespace etcdpp::wal
