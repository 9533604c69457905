#include <etcdpp/base/read_ahead.h>

#include <doctest/doctest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <numeric>
#include <random>
#include <vector>

#include <etcdpp/base/temporary.h>

namespace etcdpp::base {
namespace {

/// A reader of pages, and the blocks that were requested for it.
struct ObservedReader {
  static constexpr std::uint64_t kPage = 4096;
  static constexpr std::uint64_t kPagesPerBlock = ReadAhead::kBlockBytes / kPage;
  static constexpr std::uint64_t kAhead = 4;

  explicit ObservedReader(bool fits)
      : ahead({.after_bytes = 4 * kPage,
               .blocks_ahead = kAhead,
               .fits_in_memory = [fits] { return fits; },
               .request = [this](std::uint64_t offset) { ++requests[offset / ReadAhead::kBlockBytes]; }}) {}

  void read(std::uint64_t page) {
    ahead.note(page * kPage, kPage);
    if (!requests.contains(page / kPagesPerBlock)) ++unrequested_pages;
  }
  bool has_requested_a_block_twice() const {
    return std::ranges::any_of(requests, [](const auto& block) { return block.second > 1; });
  }

  std::map<std::uint64_t, int> requests;
  std::uint64_t unrequested_pages = 0;
  ReadAhead ahead;
};

std::vector<std::uint64_t> shuffled_pages(std::uint64_t count) {
  std::vector<std::uint64_t> pages(count);
  std::iota(pages.begin(), pages.end(), 0);
  std::ranges::shuffle(pages, std::mt19937(1));
  return pages;
}

TEST_CASE("read ahead: a file that fits into memory is requested once, in any order of reads") {
  ObservedReader reader(true);
  for (const std::uint64_t page : shuffled_pages(1000 * ObservedReader::kPagesPerBlock)) reader.read(page);
  CHECK(reader.unrequested_pages == 3);
  CHECK(reader.requests.size() == 1000 + ObservedReader::kAhead);
  CHECK_FALSE(reader.has_requested_a_block_twice());

  reader.ahead.reset();
  for (std::uint64_t page = 0; page < 4; ++page) reader.read(page);
  CHECK(reader.has_requested_a_block_twice());
}

TEST_CASE("read ahead: a larger file is requested once, and only a little ahead of a reader that moves forward") {
  ObservedReader reader(false);
  for (std::uint64_t page = 0; page < 2000 * ObservedReader::kPagesPerBlock; page += 8) {
    // As in a tree, a leaf comes before the values that are stored in front of it.
    for (const std::uint64_t within : {7, 0, 1, 2, 3, 4, 5, 6}) reader.read(page + within);
    if (reader.requests.empty()) continue;
    REQUIRE(reader.requests.rbegin()->first <= page / ObservedReader::kPagesPerBlock + ObservedReader::kAhead);
  }
  CHECK(reader.unrequested_pages == ObservedReader::kPagesPerBlock);
  CHECK_FALSE(reader.has_requested_a_block_twice());
}

TEST_CASE("read ahead: scattered reads of a larger file evict little") {
  ObservedReader reader(false);
  const std::vector<std::uint64_t> pages = shuffled_pages(20'000 * ObservedReader::kPagesPerBlock);
  for (std::size_t i = 0; i < 10'000; ++i) reader.read(pages[i]);
  CHECK(reader.requests.size() * ObservedReader::kPagesPerBlock < 10'000);
}

TEST_CASE("read ahead: the lowest memory limit of the control groups counts") {
  const auto root =
      TemporaryDirectory::create(posix_env(), std::filesystem::temp_directory_path() / "read_ahead_test", "").value();
  const auto write = [&](const std::string& name, const std::string& text) {
    const std::filesystem::path path = root.path() + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
  };
  write("/proc/self/cgroup", "4:memory:/docker/a\n0::/pod/member\n");
  write("/sys/fs/cgroup/pod/member/memory.max", "max\n");
  CHECK_FALSE(memory_limit(root.path()));
  write("/sys/fs/cgroup/pod/memory.max", "3000\n");
  CHECK(memory_limit(root.path()) == 3000);
  write("/sys/fs/cgroup/pod/member/memory.high", "2000\n");
  CHECK(memory_limit(root.path()) == 2000);
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "1000\n");
  CHECK(memory_limit(root.path()) == 1000);
}

}  // namespace
}  // namespace etcdpp::base
