#include <etcdpp/net/grpc_call.h>

#include <array>
#include <cstdint>
#include <limits>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/base64.h>
#include <etcdpp/base/utf8.h>

namespace etcdpp::net {

void CallRef::reset() {
  GrpcCall* call = std::exchange(call_, nullptr);
  if (call == nullptr) return;
  Executor& executor = call->executor();
  if (executor.is_current()) {
    call->release();
  } else {
    executor.post([call] { call->release(); });
  }
}

void GrpcCall::release() {
  ETCDPP_ASSERT(references_ > 0, "a call was let go more often than it was held");
  if (--references_ == 0) on_unreferenced();
}

std::optional<std::string> GrpcCall::binary_metadata(std::string_view key) const {
  const std::string_view text = metadata(key);
  if (text.data() == nullptr) return std::nullopt;
  std::string out;
  if (!decode_binary_header(text, out)) return std::nullopt;
  return out;
}

bool decode_binary_header(std::string_view text, std::string& out) {
  while (text.ends_with('=')) text.remove_suffix(1);
  // gRPC has only the standard alphabet.
  out.clear();
  return text.find_first_of("-_=\r\n") == std::string_view::npos && base::decode_base64(text, out);
}

std::optional<base::Duration> parse_grpc_timeout(std::string_view text) {
  if (text.size() < 2 || text.size() > 9) return std::nullopt;
  std::int64_t number = 0;
  for (const char c : text.substr(0, text.size() - 1)) {
    if (c < '0' || c > '9') return std::nullopt;
    number = number * 10 + (c - '0');
  }
  std::int64_t unit = 0;
  switch (text.back()) {
    case 'H': unit = 3'600'000'000'000; break;
    case 'M': unit = 60'000'000'000; break;
    case 'S': unit = 1'000'000'000; break;
    case 'm': unit = 1'000'000; break;
    case 'u': unit = 1'000; break;
    case 'n': unit = 1; break;
    default: return std::nullopt;
  }
  if (number > std::numeric_limits<std::int64_t>::max() / unit) return base::Duration::max();
  return base::Duration(number * unit);
}

std::string percent_encode_message(std::string_view message) {
  static constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string out;
  out.reserve(message.size());
  const auto encode = [&](char c) {
    out.push_back('%');
    out.push_back(kDigits[static_cast<unsigned char>(c) >> 4]);
    out.push_back(kDigits[static_cast<unsigned char>(c) & 15]);
  };
  while (!message.empty()) {
    const std::size_t length = base::utf8_sequence(message);
    if (length == 0) {
      for (const char c : std::string_view("\xef\xbf\xbd")) encode(c);
      message.remove_prefix(1);
      continue;
    }
    const char c = message[0];
    if (length == 1 && c >= ' ' && c <= '~' && c != '%') {
      out.push_back(c);
    } else {
      for (std::size_t i = 0; i < length; ++i) encode(message[i]);
    }
    message.remove_prefix(length);
  }
  return out;
}

}  // namespace etcdpp::net
