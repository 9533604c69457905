#include "websocket_handshake.h"

#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "call_headers.h"

namespace etcdpp::gateway {
namespace {

std::string token_of(net::HttpHeaders headers) {
  net::HttpRequest request;
  request.headers = std::move(headers);
  move_token_to_authorization(request);
  return std::string(CallHeaders::read(request).value().metadata("authorization"));
}

TEST_CASE("websocket: the token is that of the cookie, of the protocols, or of the header") {
  const std::pair<std::string, std::string> cookie{"Cookie", "my_token=x; token=\"c.1\"; b=2"},
      protocols{"Sec-WebSocket-Protocol", "Bearer, p.2"}, header{"Authorization", "h.3"};
  CHECK(token_of({header, protocols, cookie}) == "Bearer c.1");
  CHECK(token_of({header, protocols}) == "Bearer p.2");
  CHECK(token_of({{"Sec-WebSocket-Protocol", "Bearer,p.2"}}) == "Bearer p.2");
  CHECK(token_of({header, {"Cookie", "my_token=x"}}) == "h.3");
  CHECK(token_of({{"Sec-WebSocket-Protocol", "chat"}}).empty());
}

TEST_CASE("websocket: the handshake needs GET, version 13 and a key") {
  net::HttpRequest request;
  request.method = "GET";
  request.headers = {{"Sec-WebSocket-Version", "13"}};
  CHECK(answer_handshake(request).error().status == 400);
  request.headers.emplace_back("Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==");  // the example of RFC 6455
  CHECK(answer_handshake(request).value().back().second == "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
  request.method = "POST";
  CHECK(answer_handshake(request).error().status == 405);
}

}  // namespace
}  // namespace etcdpp::gateway
