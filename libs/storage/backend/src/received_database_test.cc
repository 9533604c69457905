#include <etcdpp/backend/received_database.h>

#include <etcdpp/backend/fresh_database.h>

#include "backend_testing.h"

namespace etcdpp::backend {
namespace {

std::vector<std::string> files_in(const TestDirectory& directory) {
  auto names = base::posix_env().list(directory.path() + "/member/etcdpp");
  REQUIRE(names);
  return *names;
}

Options received_options(const TestDirectory& directory, const Backend* beside, const base::Clock& clock = system_clock()) {
  Options options = test_options(directory, clock);
  options.file = received_file(500);
  options.beside = beside;
  return options;
}

/// Makes a received database with rows 1…10 and index 500.
void receive(const Options& options) {
  auto fresh = FreshDatabase::create(options);
  if (!fresh) FAIL("create: " << fresh.error().message());
  for (std::uint64_t i = 1; i <= 10; ++i) REQUIRE((*fresh)->add(Bucket::kKey, row_key(i), "received"));
  std::string index(8, '\0');
  base::put_be64(index.data(), 500);
  REQUIRE((*fresh)->add(Bucket::kMeta, meta_key::kConsistentIndex, index));
  REQUIRE((*fresh)->finish());
}

std::string value_of(const Database& database, std::uint64_t row) {
  const auto transaction = database.begin_read();
  REQUIRE(transaction);
  const auto value = transaction->get_row(row_key(row));
  REQUIRE(value);
  return std::string(value->value_or("nothing"));
}

TEST_CASE("received database: its name contains the index, and nothing else counts as one") {
  CHECK(received_file(0xabcd) == "received-000000000000abcd.lmdb");
  TestDirectory directory;
  CHECK(received_databases(base::posix_env(), directory.path())->empty());
  { const auto backend = open_backend(test_options(directory)); }
  const std::string own = directory.path() + "/member/etcdpp/";
  for (const char* name : {"received-00000000000000ff.lmdb", "received-0000000000000002.lmdb", "received-0000000000000003.lmdb.new",
                           "received-0000000000000004.lmdb-lock", "received-000000000000000G.lmdb", "received-00000000000000FE.lmdb"})
    REQUIRE(base::posix_env().open(own + name, base::OpenMode::kCreate));
  CHECK(*received_databases(base::posix_env(), directory.path()) == std::vector<std::uint64_t>{2, 0xff});
  CHECK(*remove_received(base::posix_env(), directory.path(), 3) == 1);
  CHECK(*remove_received(base::posix_env(), directory.path()) == 3);
  CHECK(files_in(directory) == std::vector<std::string>{"data.lmdb", "data.lmdb-lock", "lock", "received-000000000000000G.lmdb", "received-00000000000000FE.lmdb"});
}

TEST_CASE("received database: it is open beside the member's own, and then takes its place under its readers") {
  TestDirectory directory;
  base::ManualClock clock;
  auto old = open_backend(test_options(directory));
  append(*old, 1, 5, 100);
  commit_all(*old);

  // Another process would not get in.
  CHECK(FreshDatabase::create(received_options(directory, nullptr)).error().code == Errc::kLocked);
  CHECK(Backend::open(received_options(directory, old.get())).error().code == Errc::kNotADatabase);
  const Options options = received_options(directory, old.get(), clock);
  receive(options);
  auto next = open_backend(options);
  CHECK(next->opened().consistent_index == 500);
  CHECK(value_of(*next->database(), 7) == "received");
  CHECK(value_of(*old->database(), 7) == "nothing");
  append(*old, 6, 6, 100);
  commit_all(*old);

  // Somebody reads the old one, and others wait for it.
  std::shared_ptr<const Database> reading = old->database();
  std::vector<std::error_code> answers;
  const auto tell = [&](const auto& result) { answers.push_back(result ? std::error_code() : result.error().code); };
  old->defragment(tell);
  old->commit_loop().set_copy_pace({.slice_bytes = 10, .log_is_slow = {}});
  REQUIRE(old->commit_loop().step());
  CHECK(base::posix_env().exists(directory.database() + ".new"));
  append(*old, 7, 7, 100);
  old->request_commit(tell);

  REQUIRE(next->replace(*old));
  CHECK(answers == std::vector<std::error_code>{make_error_code(Errc::kReplaced), make_error_code(Errc::kReplaced)});
  old->request_commit(tell);
  old->defragment(tell);
  CHECK(answers.size() == 4);
  CHECK(answers.back() == make_error_code(Errc::kReplaced));
  CHECK(files_in(directory) == std::vector<std::string>{"data.lmdb", "data.lmdb-lock", "lock"});
  CHECK(next->database()->path() == directory.database());
  CHECK(value_of(*reading, 6) == std::string(100, 'v'));

  // Apply may still fill the old one, and never waits for its commits.
  for (std::uint64_t i = 8; i < 14; ++i) {
    append(*old, i, i, 5u << 20);
    old->freeze();
    CHECK_FALSE(old->saturated());
  }

  // The new one is an ordinary database: it commits, and is defragmented.
  append(*next, 501, 501, 100);
  commit_all(*next);
  CHECK(value_of(*next->database(), 501) == std::string(100, 'v'));
  bool defragmented = false;
  next->defragment([&](const auto& result) { defragmented = result.has_value(); });
  for (int i = 0; i < 100 && !defragmented; ++i) {
    clock.advance(std::chrono::seconds(1));
    commit_all(*next);
  }
  CHECK(defragmented);

  const std::weak_ptr<const Database> given_up = reading;
  old.reset();
  commit_all(*next);
  CHECK(value_of(*reading, 6) == std::string(100, 'v'));
  reading.reset();
  for (int i = 0; i < 10 && !given_up.expired(); ++i) {
    clock.advance(std::chrono::seconds(1));
    REQUIRE(next->commit_loop().step());
  }
  CHECK(given_up.expired());

  next.reset();
  next = open_backend(test_options(directory));
  CHECK(next->opened().consistent_index == 501);
  CHECK(value_of(*next->database(), 7) == "received");
}

TEST_CASE("received database: a start can put it in place of the member's own") {
  TestDirectory directory;
  {
    const auto old = open_backend(test_options(directory));
    const Options options = received_options(directory, old.get());
    receive(options);
    const auto next = open_backend(options);  // leaves its lock file, as after a kill
  }
  CHECK(*received_databases(base::posix_env(), directory.path()) == std::vector<std::uint64_t>{500});
  REQUIRE(install_received(base::posix_env(), directory.path(), 500));
  CHECK(files_in(directory) == std::vector<std::string>{"data.lmdb", "data.lmdb-lock", "lock"});
  CHECK(open_backend(test_options(directory))->opened().consistent_index == 500);
}

}  // namespace
}  // namespace etcdpp::backend
