#include <etcdpp/backend/working_database.h>

#include <fcntl.h>

#include "environment.h"

namespace etcdpp::backend {

base::Result<> disable_fsync(const Database& database) {
  const Environment& environment = database.environment();
  if (const int rc = mdb_env_set_flags(environment.handle(), MDB_NOSYNC, 1); rc != 0)
    return environment.error(rc, "change of flags");
  return {};
}

void start_writeback(const Database& database) {
  // Without a flag that waits, this call leaves any write error for the fsync to report.
  if (int file = -1; mdb_env_get_fd(database.environment().handle(), &file) == 0)
    ::sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE);
}

bool is_worth_adopting(const Database& database) {
  constexpr std::uint64_t kMinAdoptedBytes = 32u << 20;
  const std::uint64_t size = database.environment().allocated_bytes();
  return size >= kMinAdoptedBytes && database.environment().free_bytes().value_or(size) <= size / 8;
}

}  // namespace etcdpp::backend
