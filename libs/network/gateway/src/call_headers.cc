#include "call_headers.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <limits>

#include <etcdpp/base/text.h>
#include <etcdpp/net/grpc_call.h>

namespace etcdpp::gateway {
namespace {

constexpr std::string_view kMetadataPrefix = "grpc-metadata-";

/// The metadata of a call is kept as long as the call, which may be a stream without end.
constexpr std::size_t kMostMetadata = 16 * 1024;

/// The headers that the gateway passes on because HTTP defines them.
constexpr std::string_view kHttpHeaders[] = {
    "accept", "accept-charset", "accept-language", "accept-ranges", "authorization", "cache-control", "content-type", "cookie", "date", "expect", "from",
    "host", "if-match", "if-modified-since", "if-none-match", "if-schedule-tag-match", "if-unmodified-since", "max-forwards", "origin", "pragma",
    "referer", "user-agent", "via", "warning"};

/// The name as Go writes it: "Grpc-Metadata-X-Bin".
std::string canonical(std::string_view name) {
  std::string out = base::lower_case(name);
  for (std::size_t i = 0; i < out.size(); ++i) {
    if ((i == 0 || out[i - 1] == '-') && out[i] >= 'a' && out[i] <= 'z') out[i] = static_cast<char>(out[i] - 32);
  }
  return out;
}

bool is_text(std::string_view value) {
  return std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~'; });
}

/// Like parse_grpc_timeout(), but with any number of digits.
std::optional<base::Duration> parse_timeout(std::string_view text) {
  if (text.size() <= 9) return net::parse_grpc_timeout(text);
  const auto one = net::parse_grpc_timeout("1" + std::string(text.substr(text.size() - 1)));
  std::int64_t count = 0;
  const char* end = text.data() + text.size() - 1;
  const auto parsed = std::from_chars(text.data(), end, count);
  if (!one || parsed.ec != std::errc() || parsed.ptr != end || count < 0) return std::nullopt;
  return count > std::numeric_limits<std::int64_t>::max() / one->count() ? base::Duration::max() : *one * count;
}

}  // namespace

std::expected<CallHeaders, net::Status> CallHeaders::read(const net::HttpRequest& request) {
  const auto refuse = [](std::string message) { return std::unexpected(net::Status{net::StatusCode::kInvalidArgument, std::move(message)}); };
  CallHeaders headers;
  std::size_t size = 0;
  const auto add = [&](std::string name, const std::string& value) {
    size += name.size() + value.size() + 32;
    headers.metadata_.emplace_back(std::move(name), value);
  };
  for (const auto& [name, value] : request.headers) {
    const std::string key = base::lower_case(name);
    if (key == "grpc-timeout") {
      headers.timeout_ = parse_timeout(value);
      if (!headers.timeout_) return refuse("invalid grpc-timeout: " + value);
    } else if (key.starts_with(kMetadataPrefix) && key.ends_with("-bin")) {
      std::string decoded;
      if (!net::decode_binary_header(value, decoded)) {
        static constexpr std::string_view kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
        const std::size_t wrong = std::min(value.find_first_not_of(kDigits), value.size());
        return refuse("invalid binary header " + canonical(name) + ": illegal base64 data at input byte " + std::to_string(wrong));
      }
      add(key.substr(kMetadataPrefix.size()), value);
    } else if (is_text(value)) {
      if (key == "authorization") add(key, value);
      if (key.starts_with(kMetadataPrefix)) add(key.substr(kMetadataPrefix.size()), value);
      else if (std::ranges::find(kHttpHeaders, key) != std::end(kHttpHeaders)) add("grpcgateway-" + key, value);
    }
  }
  if (size > kMostMetadata) {
    return std::unexpected(net::Status{net::StatusCode::kResourceExhausted, "the headers of the request that are passed on to the call have " + std::to_string(size) +
                                                                                " bytes; at most " + std::to_string(kMostMetadata) + " are allowed"});
  }
  return headers;
}

std::string_view CallHeaders::metadata(std::string_view name) const {
  for (const auto& [key, value] : metadata_) {
    if (key == name) return value;
  }
  return {};
}

void CallHeaders::drop_mark_of_gateway() {
  std::erase_if(metadata_, [](const auto& one) { return one.first == "grpcgateway-accept"; });
}

}  // namespace etcdpp::gateway
