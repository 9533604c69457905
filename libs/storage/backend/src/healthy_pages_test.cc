// Whatever LMDB writes must pass the checks of its pages, also the forms that it rarely makes.
#include <lmdb.h>

#include <string>

#include <etcdpp/backend/page_reader.h>

#include "backend_testing.h"
#include "environment.h"
#include "page_view.h"
#include "row_format.h"
#include "write_transaction.h"

namespace etcdpp::backend {

namespace {

/// A new file, in which each commit is followed by the checks of a start.
class CheckedFile {
 public:
  explicit CheckedFile(std::uint64_t page_size = 0, std::uint64_t map_size = 1U << 28) {
    if (page_size != 0) REQUIRE(begin_lmdb_file(path_, page_size, map_size));
    auto opened = Environment::open(path_, map_size, 8, true, nullptr);
    REQUIRE(opened);
    environment_ = std::move(*opened);
    REQUIRE(mdb_env_set_flags(environment_->handle(), MDB_NOSYNC, 1) == 0);
    commit([](WriteTransaction& transaction) { return transaction.put_own(own_key::kFormatVersion, kFormatVersion); });
    REQUIRE(environment_->find_map());
  }

  template <typename Change>
  void commit(const Change& change) {
    auto transaction = WriteTransaction::begin(*environment_);
    REQUIRE_MESSAGE(transaction, transaction.error().message());
    const base::Result<> changed = change(*transaction);
    REQUIRE_MESSAGE(changed, changed.error().message());
    REQUIRE(transaction->commit());
    const auto reader = PageReader::open(base::posix_env(), path_);
    REQUIRE(reader);
    const base::Result<> verified = (*reader)->verify();
    REQUIRE_MESSAGE(verified, verified.error().message());
  }

  /// Whether a row of the free list owns more pages than it needs.
  bool free_list_has_spare_pages() const {
    const auto reader = environment_->acquire();
    REQUIRE(reader);
    MDB_cursor* cursor = nullptr;
    REQUIRE(mdb_cursor_open((*reader)->transaction, 0, &cursor) == 0);
    const MappedFile& map = environment_->map();
    bool spare = false;
    for (MDB_val key, list; mdb_cursor_get(cursor, &key, &list, MDB_NEXT) == 0;) {
      if (map.offset_of(list.mv_data) % map.page_size() != kPageHead) continue;
      spare |= owned_pages(map.page(map.page_of(list.mv_data))) > overflow_pages(list.mv_size, map.page_size());
    }
    mdb_cursor_close(cursor);
    environment_->release(*reader);
    return spare;
  }

  std::uint64_t page_size() const { return environment_->map().page_size(); }
  const char* page(std::uint64_t number) const { return environment_->map().page(number); }

 private:
  TestDirectory directory_;
  std::string path_ = directory_.path() + "/data.lmdb";
  std::unique_ptr<Environment> environment_;
};

}  // namespace

TEST_CASE("healthy pages: a new file has pages of 4 KiB on every kernel") {
  CHECK(CheckedFile().page_size() == 4096);
}

TEST_CASE("healthy pages: a file works with pages of any size, wherever it is mapped") {
  for (const std::uint64_t page_size : {4096, 16384, 32768}) {
    // Varying the size of the map makes the kernel place it at differently aligned addresses.
    for (std::uint64_t more = 0; more < 32768; more += 4096) {
      CheckedFile file(page_size, (1U << 20) + more);
      REQUIRE(file.page_size() == page_size);
      REQUIRE(base::get_le64(file.page(1)) == 1);
      file.commit([](WriteTransaction& rows) { return rows.put(Bucket::kMembers, "a", std::string(50'000, 'v')); });
    }
  }
}

TEST_CASE("healthy pages: a value that was shortened within its transaction keeps its pages") {
  CheckedFile file;
  file.commit([](WriteTransaction& transaction) -> base::Result<> {
    ETCDPP_TRY(transaction.put(Bucket::kMembers, "a", std::string(200'000, 'l')));
    return transaction.put(Bucket::kMembers, "a", "short");
  });
  file.commit([](WriteTransaction& transaction) { return transaction.erase(Bucket::kMembers, "a"); });
}

TEST_CASE("healthy pages: a row of the free list may own more pages than it needs") {
  // One commit frees many pages of a young file. The row that lists them shrinks with each later commit, and at some
  // time it falls below the end of a page after LMDB has reserved it.
  bool seen = false;
  for (std::uint64_t extra = 0; extra < 8 && !seen; ++extra) {
    CheckedFile file;
    const std::string large((file.page_size() / 8 * 12 + 20 + extra) * file.page_size(), 'v');
    file.commit([&](WriteTransaction& transaction) { return transaction.put(Bucket::kMembers, "large", large); });
    file.commit([](WriteTransaction& transaction) { return transaction.erase(Bucket::kMembers, "large"); });
    for (std::uint64_t row = 1; row < 60; ++row) {
      file.commit([&](WriteTransaction& transaction) {
        return transaction.append_row(row_key(row), std::string(3'000, 'v'), WriteTransaction::Trailer::kToBeMade);
      });
      seen |= file.free_list_has_spare_pages();
    }
  }
  CHECK(seen);
}

TEST_CASE("healthy pages: a row of the free list that LMDB has reserved and not filled has the count 0") {
  const auto any_page = [](std::uint64_t) { return true; };
  std::string row(24, '\xff');
  row.replace(0, 8, 8, '\0');
  CHECK(check_free_list(row, [](std::uint64_t) { return false; }) == nullptr);
  for (const char wrong_count : {'\1', '\3'}) {
    row[0] = wrong_count;
    CHECK(check_free_list(row, any_page) != nullptr);
  }
}

}  // namespace etcdpp::backend
