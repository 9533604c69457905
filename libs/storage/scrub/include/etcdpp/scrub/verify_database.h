#pragma once

#include <functional>

#include <etcdpp/backend/database.h>
#include <etcdpp/base/result.h>

namespace etcdpp::scrub {

enum class ReadFrom { kDevice, kPageCache };

/// Verifies the pages and rows of a database that is in use, at full speed. It avoids the memory map, so a bad page
/// causes an error and not a signal. A failed read is repeated once.
///
/// `proceed` is called before each megabyte. It may sleep, and cancels the verification by returning false.
/// Threads: any. Errors: those of backend::verify_slice(), operation_canceled and not_enough_memory.
base::Result<> verify_database(const backend::Database& database, ReadFrom source,
                               const std::function<bool()>& proceed);

}  // namespace etcdpp::scrub
