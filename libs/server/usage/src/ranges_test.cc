#include <etcdpp/usage/ranges.h>

#include <doctest/doctest.h>

#include <ostream>
#include <string>

namespace etcdpp::usage {
namespace {

std::string short_field(int number, const std::string& bytes) {
  return std::string{static_cast<char>(number << 3 | 2), static_cast<char>(bytes.size())} + bytes;
}

TEST_CASE("usage: a range counts under the prefix that all its keys have") {
  CHECK(prefix_of_range("/a/b/c", "") == "/a/b/");
  CHECK(prefix_of_range("job17", "") == "job");
  CHECK(prefix_of_range("/reports/", "/reports0") == "/reports/");
  CHECK(prefix_of_range("/reports", "/reportt") == "/reports");
  CHECK(prefix_of_range("/pods/default/next-page", "/pods0") == "/pods/");
  CHECK(prefix_of_range("/a/from", "/a/to") == "/a/");
  CHECK(prefix_of_range("/a/b", std::string(1, '\0')).empty());
  CHECK(prefix_of_range(std::string(1000, 'k'), std::string(999, 'k') + "l").size() == 256);
}

TEST_CASE("usage: the prefix of a request is found in its first bytes") {
  const std::string range = short_field(1, "/a/b/") + short_field(2, "/a/b0");
  for (std::size_t size = 7; size <= range.size(); ++size)
    CHECK(prefix_of_range_request(base::BytesView(range).substr(0, size)) == "/a/b/");
  CHECK(prefix_of_range_request(base::BytesView(range).substr(0, 6)) == "/a/");
  CHECK(keys_returned(range, 50) == 50);
  CHECK(keys_returned(range + "\x18\x07", 50) == 7);  // limit
  CHECK(keys_returned(range + "\x48\x01", 50) == 0);  // count_only
  const std::string reads = short_field(1, "compare") + short_field(2, short_field(1, range));
  CHECK(prefix_of_txn_read(reads).value_or("none") == "/a/b/");
  CHECK_FALSE(prefix_of_txn_read(short_field(2, short_field(2, range))).has_value());
  const std::string deletion = "\x08\x01" + short_field(2, short_field(1, "/e/key"));
  CHECK(prefix_of_event(deletion) == "/e/");
}

}  // namespace
}  // namespace etcdpp::usage
