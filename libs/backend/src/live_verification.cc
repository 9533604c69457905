#include <etcdpp/backend/live_verification.h>

#include <sys/stat.h>

#include <cerrno>
#include <utility>

#include "environment.h"
#include "row_format.h"

namespace etcdpp::backend {

namespace {

/// A file that has lost its name never gets it back. If it has it now, it had it when the path was opened.
base::Result<> check_still_named(const Environment& environment) {
  mdb_filehandle_t descriptor = -1;
  if (const int rc = mdb_env_get_fd(environment.handle(), &descriptor); rc != 0) return environment.error(rc, "file");
  struct stat mapped{};
  struct stat named{};
  if (::fstat(descriptor, &mapped) != 0 || ::stat(environment.path().c_str(), &named) != 0)
    return base::errno_error(errno, environment.path());
  if (mapped.st_dev != named.st_dev || mapped.st_ino != named.st_ino)
    return base::Error(Errc::kReplaced, environment.path());
  return {};
}

}  // namespace

base::Result<std::optional<PageReader::Place>> verify_slice(
    const Database& database, const PageReader::Place& from, std::uint64_t bytes,
    const std::function<base::Result<std::unique_ptr<base::File>>(const std::string& path)>& open) {
  ETCDPP_ASSIGN(auto file, open(database.path()));
  ETCDPP_TRY(check_still_named(database.environment()));
  // While it lasts, LMDB reuses no page of its commit, or of a later one.
  ETCDPP_ASSIGN(const ReadTransaction transaction, database.begin_read());
  ETCDPP_ASSIGN(const auto pages, PageReader::open(std::move(file)));
  return pages->verify_slice(from, bytes / pages->page_size(), row_is_whole);
}

}  // namespace etcdpp::backend
