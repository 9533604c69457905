// The parser of responses reads arbitrary bytes. The sizes of the pieces in which they arrive do not matter.

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "http1/http1_response_parser.h"

using etcdpp::net::Http1ResponseParser;
using Outcome = Http1ResponseParser::Outcome;

namespace {

void require(bool holds) {
  if (!holds) std::abort();
}

struct Parsed {
  Outcome end = Outcome::kMore;
  std::string text;      // the status, the headers and the body
  std::size_t used = 0;  // how many bytes the response had; only if it is complete

  bool operator==(const Parsed&) const = default;
};

/// Parses `bytes` as they arrive in pieces of this size.
Parsed parse(std::string_view bytes, bool to_head, std::size_t piece) {
  Http1ResponseParser parser(to_head);
  Parsed parsed;
  std::size_t at = 0;
  for (std::size_t arrived = 0; parsed.end == Outcome::kMore && arrived < bytes.size();) {
    arrived = std::min(arrived + piece, bytes.size());
    for (Outcome outcome = Outcome::kHead; outcome != Outcome::kMore && parsed.end == Outcome::kMore;) {
      std::size_t used = 0;
      outcome = parser.parse(bytes.substr(at, arrived - at), used);
      require(used <= arrived - at);
      at += used;
      if (outcome == Outcome::kHead) {
        require(parser.status() >= 200 && parser.status() <= 999);
        parsed.text += std::to_string(parser.status());
        for (const auto& [name, value] : parser.headers()) parsed.text += "\n" + name + ":" + value;
        parsed.text += "\n\n";
      } else if (outcome == Outcome::kPiece) {
        require(!parser.piece().empty());
        parsed.text += parser.piece();
      } else if (outcome != Outcome::kMore) {
        parsed.end = outcome;
      }
    }
  }
  if (parsed.end == Outcome::kMore) {
    parsed.end = parser.finish();
  } else if (parsed.end == Outcome::kEnd) {
    parsed.used = at;
  }
  if (parsed.end == Outcome::kMalformed) {
    require(!parser.why().empty());
    // A head that is too large may also have a malformed line, which comes later.
    if (parsed.text.empty()) return {Outcome::kMalformed, {}, 0};
  }
  return parsed;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const bool to_head = data[0] % 8 == 0;
  std::string bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  // Random bytes rarely begin like a response.
  if (data[0] % 3 != 0) bytes.insert(0, data[0] % 3 == 1 ? "HTTP/1.1 200 OK\r\n" : "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
  const Parsed whole = parse(bytes, to_head, bytes.size());
  require(parse(bytes, to_head, 1) == whole);
  require(parse(bytes, to_head, 1 + data[0] % 31) == whole);
  return 0;
}
