#pragma once

#include <etcdpp/backend/database.h>

namespace etcdpp::backend {

// These functions are for the working database of an offline tool, which nobody opens after a crash. Call them in the
// thread that commits.

/// Later commits do not wait for the disk.
base::Result<> disable_fsync(const Database& database);
/// Starts writing the committed pages without waiting, so that a later fsync has little left to do.
void start_writeback(const Database& database);
/// Whether FreshDatabase::adopt() is better than a copy: the file has at least 32 MiB, of which at most 1/8 is free.
bool is_worth_adopting(const Database& database);

}  // namespace etcdpp::backend
