#include <etcdpp/proto/v2_request.h>

#include <string>

#include <doctest/doctest.h>

#include <support/v2_entries.h>

namespace etcdpp::proto {
namespace {

TEST_CASE("v2 request: its kind follows from the method and the path, in both encodings") {
  using enum V2Request::Kind;
  struct Case {
    std::string method, path;
    V2Request::Kind kind;
  };
  for (const Case& each : {Case{"QGET", "", kNoChange},
                           {"QGET", "/1/key", kNoChange},
                           {"SYNC", "", kNoChange},
                           {"PUT", "/0/version", kAnnouncement},
                           {"PUT", "/0/members/5a/attributes", kAnnouncement},
                           {"DELETE", "/0/version", kWrite},
                           {"PUT", "/1/app/version", kWrite},
                           {"PUT", "/1/members/5a/attributes", kWrite},
                           {"POST", "/1/queue", kWrite},
                           {"PUT", "/2/users/root", kWrite}}) {
    CAPTURE(each.path);
    const std::string bare = test::v2_entry(each.method, each.path, "value");
    for (const std::string& data : {bare, test::bytes_field(2, bare)}) {
      const V2Request request = find_v2_request(data).value_or(V2Request{});
      CHECK(request.kind == each.kind);
      CHECK(request.encoded == bare);
      CHECK(request.value == "value");
      CHECK(is_v2_probe({.data = base::SharedBytes(data)}) == each.path.empty());
    }
  }
}

TEST_CASE("v2 request: a v3 request is none, and a truncated one counts as a write") {
  CHECK(!find_v2_request(""));
  CHECK(!find_v2_request(test::bytes_field(4, test::bytes_field(2, "QGET"))));
  const std::string truncated = test::v2_entry("QGET", "") + "\x1a";
  CHECK(find_v2_request(truncated).transform([](const V2Request& it) { return it.kind; }) == V2Request::Kind::kWrite);
}

}  // namespace
}  // namespace etcdpp::proto
