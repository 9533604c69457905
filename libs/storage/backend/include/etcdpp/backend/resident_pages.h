#pragma once

#include <etcdpp/backend/database.h>

namespace etcdpp::backend {

/// Takes the pages of the database out of the resident memory of this process. They stay in the page cache, and rows
/// that were read stay valid. It is for programs that read each row once. Threads: any.
void release_resident_pages(const Database& database);

}  // namespace etcdpp::backend
