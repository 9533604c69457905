#include "import_file.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <utility>

#include <etcdpp/base/work_directory.h>

namespace etcdpp::ctl {
namespace {

constexpr std::size_t kReadBytes = std::size_t{64} << 10;

base::Error system_failure(const std::string& what, const std::string& advice = "") {
  const std::error_code code(errno, std::generic_category());
  return {code, what + " (" + code.message() + ")" + (advice.empty() ? "" : "; " + advice)};
}

}  // namespace

base::Result<ImportFile> ImportFile::open(const std::string& path, base::ProgressBar& progress) {
  File file(path == "-" ? ::fdopen(::dup(STDIN_FILENO), "rb") : std::fopen(path.c_str(), "rbe"));
  struct stat status{};
  if (!file || ::fstat(::fileno(file.get()), &status) != 0) return system_failure("it cannot be opened");
  if (S_ISDIR(status.st_mode))
    return base::Error(std::make_error_code(std::errc::is_a_directory),
                       "it is a directory; `mvccdump export` prints the keys of a data directory");
  if (S_ISREG(status.st_mode) && std::ftell(file.get()) == 0)
    return ImportFile(std::move(file), static_cast<std::uint64_t>(status.st_size));

  std::string name = base::temporary_stem("etcdppctl") + "-import-XXXXXX";
  const auto no_copy = [] { return system_failure("it cannot be copied to TMPDIR", "name a file, or another TMPDIR"); };
  const int descriptor = ::mkstemp(name.data());
  if (descriptor < 0) return no_copy();
  ::unlink(name.c_str());
  File copy(::fdopen(descriptor, "w+b"));
  if (!copy) return no_copy();
  progress.begin("reading the input", 0);
  std::string buffer(kReadBytes, '\0');
  std::uint64_t size = 0;
  while (std::feof(file.get()) == 0) {
    const std::size_t got = std::fread(buffer.data(), 1, buffer.size(), file.get());
    if (std::ferror(file.get()) != 0) return system_failure("it cannot be read");
    if (std::fwrite(buffer.data(), 1, got, copy.get()) != got) return no_copy();
    size += got;
    progress.add(got);
  }
  if (std::fflush(copy.get()) != 0) return no_copy();
  return ImportFile(std::move(copy), size);
}

base::Result<> ImportFile::read(const std::string& what, base::ProgressBar& progress, const VisitKey& visit) {
  progress.begin(what, size_);
  std::string buffer(kReadBytes, '\0');
  std::uint64_t offset = 0;
  const auto next = [&]() -> base::Result<base::BytesView> {
    const std::size_t wanted = std::min<std::uint64_t>(buffer.size(), size_ - offset);
    const ssize_t got = ::pread(::fileno(file_.get()), buffer.data(), wanted, static_cast<off_t>(offset));
    if (got < 0) return system_failure("it cannot be read");
    if (got == 0 && wanted > 0)
      return base::Error(std::make_error_code(std::errc::io_error), "it has become shorter while it was read");
    offset += static_cast<std::uint64_t>(got);
    progress.set(offset, size_);
    return base::BytesView(buffer.data(), static_cast<std::size_t>(got));
  };
  return read_key_file(next, visit);
}

}  // namespace etcdpp::ctl
