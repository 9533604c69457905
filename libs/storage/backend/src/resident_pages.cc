#include <etcdpp/backend/resident_pages.h>

#include <sys/mman.h>

#include "environment.h"

namespace etcdpp::backend {

void release_resident_pages(const Database& database) {
  const Environment& environment = database.environment();
  if (const char* const map = environment.map().page(0))
    ::madvise(const_cast<char*>(map), environment.allocated_bytes(), MADV_DONTNEED);
}

}  // namespace etcdpp::backend
