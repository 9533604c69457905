#include <etcdpp/keys/pem.h>

#include <string>

#include <doctest/doctest.h>

namespace etcdpp::keys {
namespace {

std::string framed(const std::string& body) {
  return "-----BEGIN A-----\n" + body + "-----END A-----\n";
}

TEST_CASE("pem: blanks, empty lines, headers and comments mean nothing") {
  for (const std::string& text : {framed("aGVsbG8=\n"), framed("\naG\n\n Vs\tbG8\n=\n\n"), framed("A: b\naGVsbG8=\n"),
                                  "#" + framed("") + framed("aGVsbG8=\n"),
                                  "text\n# -----BEGIN B-----\n# -----END B-----\n" + framed("aGVsbG9=\n") + "text",
                                  std::string("-----BEGIN A----- \r\naGVsbG8=\r\n-----END A-----\t")}) {
    CAPTURE(text);
    const PemText read = read_pem(text);
    REQUIRE(read.blocks.size() == 1);
    CHECK(read.blocks[0].type == "A");
    CHECK(read.blocks[0].der == "hello");
    CHECK(read.broken.empty());
  }
}

TEST_CASE("pem: a broken block is told once, and does not hide the next") {
  const std::string good = framed("aGVsbG8=\n");
  const auto fault = [&good](const std::string& text) {
    const PemText read = read_pem(text + good);
    CHECK(read.blocks.size() == 1);
    REQUIRE(read.broken.size() == 1);
    return read.broken[0];
  };
  CHECK(fault("\n-----BEGIN A-----\naGVs\n") == "the block A in line 2 has no END");
  CHECK(fault(framed("aGVsbG8\n")).ends_with("is not valid base64"));
  CHECK(fault(framed("aGVs-G8=\n")).ends_with("is not valid base64"));
  CHECK(fault(framed("A: b\n")).ends_with("has only headers"));
  CHECK(fault("-----BEGIN B-----\n-----END A-----\n").ends_with("has an END of another form"));
  CHECK(fault(good.substr(0, good.size() - 1) + good).contains("lacks the line break"));
  CHECK(fault("\xef\xbb\xbf" + good) == "line 1 has a byte order mark before BEGIN");
  CHECK(fault("  " + good) == "line 1 has blanks or other text before BEGIN");
  CHECK(fault(good.substr(1)) == "line 3 has an END without a BEGIN");
  CHECK(fault("-----BEGIN A\n-----END A-----\n") == "line 1 does not end with five dashes");
}

}  // namespace
}  // namespace etcdpp::keys
