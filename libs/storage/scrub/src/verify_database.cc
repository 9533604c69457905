#include <etcdpp/scrub/verify_database.h>

#include <new>
#include <thread>
#include <utility>

#include <etcdpp/backend/live_verification.h>

#include "device_file.h"

namespace etcdpp::scrub {

base::Result<> verify_database(const backend::Database& database, ReadFrom source,
                               const std::function<bool()>& proceed) try {
  constexpr std::uint64_t kSliceBytes = 1U << 20;
  const auto open = [source](const std::string& path) {
    if (source == ReadFrom::kPageCache) return base::posix_env().open(path, base::OpenMode::kReadOnly);
    return open_device_file(path, [](std::size_t) { return base::Result<>(); });
  };
  backend::PageReader::Place place;
  while (proceed()) {
    auto next = backend::verify_slice(database, place, kSliceBytes, open);
    if (!next) {
      // A commit may have been writing a meta page.
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
      next = backend::verify_slice(database, place, kSliceBytes, open);
    }
    if (!next) return next.error();
    if (!*next) return {};
    place = std::move(**next);
  }
  return base::Error(std::make_error_code(std::errc::operation_canceled));
} catch (const std::bad_alloc&) {
  return base::Error(std::make_error_code(std::errc::not_enough_memory));
}

}  // namespace etcdpp::scrub
