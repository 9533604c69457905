#include <etcdpp/net/clean_path.h>

#include <string>
#include <utility>

#include <doctest/doctest.h>

namespace {

std::string location_for(std::string target) {
  etcdpp::net::HttpRequest request;
  request.target = std::move(target);
  const auto response = etcdpp::net::redirect_to_clean_path(request);
  if (!response) return "none";
  CHECK(response->status == 307);
  return response->headers.back().second;
}

}  // namespace

TEST_CASE("clean path: empty segments and dots are removed, and the query and a last slash stay") {
  CHECK(location_for("//health") == "/health");
  CHECK(location_for("/v3//kv/./range?a=//b/..") == "/v3/kv/range?a=//b/..");
  CHECK(location_for("/a/b/../c//") == "/a/c/");
  CHECK(location_for("/a/../../b") == "none");
  CHECK(location_for("/a/..") == "/");
  CHECK(location_for("http://host//health") == "/health");
  for (const char* clean : {"/", "/health", "/a/", "/.well-known/..a", "/a%2F%2Fb", "/a?b=//", "http://host", "*"}) {
    CHECK(location_for(clean) == "none");
  }
}

TEST_CASE("clean path: a redirect never leads to another host") {
  CHECK(location_for("///other.test/a") == "/other.test/a");
  CHECK(location_for("//\\other.test") == "/%5Cother.test");
  CHECK(location_for("//\t/other.test") == "/%09/other.test");
}
