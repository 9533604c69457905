#include <etcdpp/backend/reserve.h>

#include <sys/resource.h>

#include <csignal>

#include "backend_testing.h"

namespace etcdpp::backend {
namespace {

constexpr std::uint64_t kMiB = 1U << 20;

/// A database with a reserve of 8 MiB, whose files cannot grow beyond a limit.
class LimitedDatabase {
 public:
  explicit LimitedDatabase(rlim_t bytes) : handler_(std::signal(SIGXFSZ, SIG_IGN)) {
    ::getrlimit(RLIMIT_FSIZE, &before_);
    limit(bytes);
    backend->commit_loop().set_reserve({.least_bytes = 8 * kMiB, .must_wait = [this] { return must_wait; }});
  }
  LimitedDatabase(const LimitedDatabase&) = delete;
  LimitedDatabase& operator=(const LimitedDatabase&) = delete;
  ~LimitedDatabase() {
    limit(before_.rlim_cur);
    static_cast<void>(std::signal(SIGXFSZ, handler_));
  }

  void limit(rlim_t bytes) const {
    const rlimit limited{bytes, before_.rlim_max};
    CHECK(::setrlimit(RLIMIT_FSIZE, &limited) == 0);
  }
  /// Commits so many rows of 100 kB after a second.
  RoomLeft write(std::uint64_t rows) {
    clock.advance(std::chrono::seconds(1));
    if (rows != 0) append(*backend, written + 1, written + rows, 100'000);
    written += rows;
    commit_all(*backend);
    return backend->commit_loop().room_left();
  }
  std::uint64_t file_size() const { return std::filesystem::file_size(directory.database()); }

  TestDirectory directory;
  base::ManualClock clock;
  std::unique_ptr<Backend> backend = open_backend(test_options(directory, clock));
  std::uint64_t written = 0;
  bool must_wait = false;

 private:
  void (*handler_)(int);
  rlimit before_{};
};

TEST_CASE("reserve: a full map is told apart from a full disk") {
  TestDirectory directory;
  base::ManualClock clock;
  Options options = test_options(directory, clock);
  options.map_size = 8 * kMiB;
  const auto backend = open_backend(options);
  backend->commit_loop().set_reserve({.least_bytes = 8 * kMiB});
  append(*backend, 1, 10, 100);
  commit_all(*backend);
  CHECK(backend->commit_loop().room_left().map_is_full);

  const RoomLeft on_full_disk = LimitedDatabase(8 * kMiB).write(1);
  CHECK_FALSE(on_full_disk.grows);
  CHECK_FALSE(on_full_disk.map_is_full);
}

TEST_CASE("reserve: when it is reached, all of it can still be written, and it fills again by itself") {
  LimitedDatabase database(41 * kMiB);
  CHECK(database.write(0).grows);
  RoomLeft left;
  while (left.grows || left.above_reserve >= 0) left = database.write(1);
  CHECK(database.file_size() > 40 * kMiB);
  for (int megabytes = 0; megabytes < 6; ++megabytes) CHECK_FALSE(database.write(10).blocked);
  CHECK(database.backend->committed_index() == database.written);

  while (!left.blocked) left = database.write(10);
  database.limit(100 * kMiB);
  left = database.write(0);
  CHECK(left.grows);
  CHECK_FALSE(left.blocked);
  CHECK(left.above_reserve > 0);
  CHECK(database.backend->committed_index() == database.written);
}

TEST_CASE("reserve: it waits for another file, and takes back what it has lent") {
  LimitedDatabase database(100 * kMiB);
  database.must_wait = true;
  CHECK_FALSE(database.write(0).grows);
  CHECK(database.file_size() < kMiB);
  database.must_wait = false;
  database.write(1);
  const std::uint64_t size = database.file_size();
  REQUIRE(database.backend->commit_loop().lend_room(10 * kMiB));
  CHECK(database.file_size() == size - (10 * kMiB));
  database.write(0);
  CHECK(database.file_size() == size);
  REQUIRE(database.backend->commit_loop().lend_room(2 * size));
  CHECK(rows_of(*database.backend, Bucket::kKey).size() == 1);
}

TEST_CASE("reserve: a defragmentation that cannot fit fails before it copies") {
  LimitedDatabase database(100 * kMiB);
  database.write(100);
  database.limit(5 * kMiB);
  std::optional<std::error_code> failure;
  database.backend->defragment([&](const base::Result<Defragmented>& done) {
    if (!done) failure = done.error().code;
  });
  REQUIRE(database.backend->commit_loop().step());
  CHECK(failure == make_error_code(Errc::kNoSpace));
}

}  // namespace
}  // namespace etcdpp::backend
