#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <etcdpp/backend/database.h>
#include <etcdpp/backend/page_reader.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::backend {

/// Verifies a slice of about `bytes` of a database that is in use, within one read transaction. It reads the file that
/// `open` gives for the database's path, and not the memory map. The result is that of PageReader::verify_slice().
///
/// A branch or leaf that the page cache has too must be equal in both places. That finds a write which the disk has
/// lost, and which the cache would hide from a start after a clean stop.
///
/// A commit may rewrite a meta page while it is read, so believe a failure only if it happens twice.
/// Threads: any. Errors: kReplaced if another file has the path by now; kTooManyReaders; those of PageReader.
base::Result<std::optional<PageReader::Place>> verify_slice(
    const Database& database, const PageReader::Place& from, std::uint64_t bytes,
    const std::function<base::Result<std::unique_ptr<base::File>>(const std::string& path)>& open);

}  // namespace etcdpp::backend
