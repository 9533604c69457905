#include <chrono>
#include <thread>

#include <etcdpp/backend/resident_pages.h>

#include "backend_testing.h"

namespace etcdpp::backend {
namespace {

TEST_CASE("request_rows: rows of all sizes arrive from the disk without being read") {
  const TestDirectory directory;
  const auto backend = open_backend(test_options(directory));
  std::uint64_t last = 0;
  for (const std::size_t size : {100, 3'500, 6'000, 300'000}) {
    append(*backend, last + 1, last + 40, size);
    last += 40;
    commit_all(*backend);
  }
  release_resident_pages(*backend->database());
  REQUIRE(base::posix_env().open(directory.database(), base::OpenMode::kReadOnly).value()->drop_cache());

  // The last of these rows does not exist, which only its read reports.
  std::vector<std::string> keys;
  keys.reserve(last + 1);
  for (std::uint64_t i = 0; i < last; ++i) keys.push_back(row_key(1 + i * 67 % last));
  keys.push_back(row_key(last + 1));
  const std::vector<base::BytesView> views(keys.begin(), keys.end());
  const ReadTransaction transaction = backend->database()->begin_read().value();
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  for (std::span<const base::BytesView> left = views; !left.empty();) {
    REQUIRE(std::chrono::steady_clock::now() < deadline);
    left = left.subspan(transaction.request_rows(left));
    std::this_thread::sleep_for(std::chrono::microseconds(200));
  }
  for (std::uint64_t i = 0; i < last; ++i) CHECK(transaction.get_row(keys[i]).value().has_value());
}

}  // namespace
}  // namespace etcdpp::backend
