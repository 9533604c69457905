#include <etcdpp/backend/live_verification.h>

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "environment.h"
#include "row_format.h"

namespace etcdpp::backend {

namespace {

/// A file that has lost its name never gets it back. If it has it now, it had it when the path was opened.
base::Result<> check_still_named(const Environment& environment, int descriptor) {
  struct stat mapped{};
  struct stat named{};
  if (::fstat(descriptor, &mapped) != 0 || ::stat(environment.path().c_str(), &named) != 0)
    return base::errno_error(errno, environment.path());
  if (mapped.st_dev != named.st_dev || mapped.st_ino != named.st_ino)
    return base::Error(Errc::kReplaced, environment.path());
  return {};
}

/// Whether the page cache has other bytes for a page. It reads with pread(), because the map would make the whole file
/// count as memory of the process.
bool differs_from_cache(const MappedFile& map, int descriptor, std::uint64_t number, base::BytesView page) {
  if (!map.contains(map.page(0))) return false;
  const std::uint64_t offset = number * page.size();
  char* const kernel_page = const_cast<char*>(map.page(number)) - offset % kernel_page_size();
  unsigned char resident = 0;
  if (::mincore(kernel_page, 1, &resident) != 0 || (resident & 1U) == 0) return false;
  base::Bytes cached(page.size(), '\0');
  return ::pread(descriptor, cached.data(), cached.size(), static_cast<off_t>(offset)) == std::ssize(cached) &&
         cached != page;
}

}  // namespace

base::Result<std::optional<PageReader::Place>> verify_slice(
    const Database& database, const PageReader::Place& from, std::uint64_t bytes,
    const std::function<base::Result<std::unique_ptr<base::File>>(const std::string& path)>& open) {
  ETCDPP_ASSIGN(auto file, open(database.path()));
  const Environment& environment = database.environment();
  mdb_filehandle_t descriptor = -1;
  if (const int rc = mdb_env_get_fd(environment.handle(), &descriptor); rc != 0) return environment.error(rc, "file");
  ETCDPP_TRY(check_still_named(environment, descriptor));
  // While it lasts, LMDB reuses no page of its commit, or of a later one.
  ETCDPP_ASSIGN(const ReadTransaction transaction, database.begin_read());
  ETCDPP_ASSIGN(const auto pages, PageReader::open(std::move(file)));
  const auto is_outdated = [&](std::uint64_t number, base::BytesView page) {
    return differs_from_cache(environment.map(), descriptor, number, page);
  };
  return pages->verify_slice(from, bytes / pages->page_size(), row_is_whole, is_outdated);
}

}  // namespace etcdpp::backend
