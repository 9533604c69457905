#include "websocket_handshake.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/base64.h>

namespace etcdpp::gateway {
namespace {

std::string accept_key(std::string_view key) {
  const std::string text = std::string(key) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  const int ok = EVP_Digest(text.data(), text.size(), digest.data(), &size, EVP_sha1(), nullptr);
  ETCDPP_ASSERT(ok == 1, "OpenSSL has no SHA-1");
  return base::base64({reinterpret_cast<const char*>(digest.data()), size});
}

std::string_view without_blanks_and_quotes(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \""), text.size()));
  return text.substr(0, text.find_last_not_of(" \"") + 1);
}

std::optional<std::string_view> offered_token(const net::HttpRequest& request) {
  constexpr std::string_view kCookie = "token=", kProtocol = "Bearer,";
  for (std::string_view list = request.header("cookie"); !list.empty();) {
    const std::size_t end = std::min(list.find(';'), list.size());
    const std::string_view cookie = without_blanks_and_quotes(list.substr(0, end));
    if (cookie.starts_with(kCookie)) return without_blanks_and_quotes(cookie.substr(kCookie.size()));
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  const std::string_view protocols = request.header("sec-websocket-protocol");
  const std::size_t at = protocols.find(kProtocol);
  if (at == std::string_view::npos) return std::nullopt;
  return without_blanks_and_quotes(protocols.substr(at + kProtocol.size()));
}

}  // namespace

std::expected<net::HttpHeaders, net::HttpResponse> answer_handshake(const net::HttpRequest& request) {
  const auto refuse = [](unsigned status, std::string why) {
    net::HttpResponse response = net::HttpResponse::text(status, std::move(why));
    response.headers.emplace_back("Sec-WebSocket-Version", "13");
    return std::unexpected(std::move(response));
  };
  if (request.method != "GET") return refuse(405, "A WebSocket begins with the method GET.\n");
  if (!request.lists("sec-websocket-version", "13")) return refuse(400, "Sec-WebSocket-Version must be 13.\n");
  const std::string_view key = request.header("sec-websocket-key");
  if (std::string bytes; !base::decode_base64(key, bytes) || bytes.size() != 16) {
    return refuse(400, "Sec-WebSocket-Key must be 16 bytes in base64.\n");
  }
  net::HttpHeaders headers{
      {"Upgrade", "websocket"}, {"Connection", "Upgrade"}, {"Sec-WebSocket-Accept", accept_key(key)}};
  if (request.header("sec-websocket-protocol").starts_with("Bearer")) {
    headers.emplace_back("Sec-WebSocket-Protocol", "Bearer");
  }
  return headers;
}

void move_token_to_authorization(net::HttpRequest& request) {
  const auto token = offered_token(request);
  if (!token) return;
  // The first header of a name counts.
  std::string value = "Bearer " + std::string(*token);
  request.headers.emplace(request.headers.begin(), "Authorization", std::move(value));
}

}  // namespace etcdpp::gateway
