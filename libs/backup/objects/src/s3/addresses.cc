#include "addresses.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>

#include <etcdpp/base/text.h>
#include <etcdpp/objects/errc.h>
#include <etcdpp/objects/store.h>

#include "text.h"

namespace etcdpp::objects {
namespace {

struct Partition {
  std::string_view region_prefix;
  const char* domain;
  const char* dual_stack_domain;
};

/// The first match counts. GovCloud has the domains of the last one.
constexpr std::array<Partition, 7> kPartitions{{
    {"cn-", "amazonaws.com.cn", "api.amazonwebservices.com.cn"},
    {"eusc-", "amazonaws.eu", "api.amazonwebservices.eu"},
    {"us-iso-", "c2s.ic.gov", "api.aws.ic.gov"},
    {"us-isob-", "sc2s.sgov.gov", "api.aws.scloud"},
    {"eu-isoe-", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk"},
    {"us-isof-", "csp.hci.ic.gov", "api.aws.hci.ic.gov"},
    {"", "amazonaws.com", "api.aws"},
}};

bool is_lower_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}
bool is_letter_or_digit(char c) {
  return is_lower_or_digit(c) || (c >= 'A' && c <= 'Z');
}

bool has_only_letters_digits_and(std::string_view others, std::string_view text) {
  return std::ranges::all_of(text, [others](char c) { return is_letter_or_digit(c) || others.contains(c); });
}

bool is_host_label(std::string_view text) {
  constexpr std::size_t kLongest = 63;
  return !text.empty() && text.size() <= kLongest &&
         std::ranges::all_of(text, [](char c) { return is_lower_or_digit(c) || c == '-'; });
}

/// Where ":PORT" begins, or the size.
std::size_t port_position(std::string_view authority) {
  const std::size_t colon = authority.rfind(':');
  return colon == std::string_view::npos || authority.ends_with(']') ? authority.size() : colon;
}

std::string_view usual_port(bool secure) {
  return secure ? ":443" : ":80";
}

}  // namespace

base::Result<Location> parse_location(std::string_view place) {
  place.remove_prefix(kBucketScheme.size());
  const std::string_view bucket = place.substr(0, place.find('/'));
  // The text is not repeated, because it may be "KEY:SECRET@BUCKET".
  if (bucket.empty() || !is_letter_or_digit(bucket.front()) || !has_only_letters_digits_and("-._", bucket))
    return base::Error(Errc::kBadName,
                       "in s3://BUCKET/PREFIX, the bucket consists of letters, digits, dots and hyphens. The server "
                       "belongs in AWS_ENDPOINT_URL, and the key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  std::string prefix(place.substr(std::min(place.size(), bucket.size() + 1)));
  if (!prefix.empty() && !prefix.ends_with('/')) prefix += '/';
  return Location{std::string(bucket), prefix};
}

std::string Endpoint::url() const {
  const bool has_port = port_position(authority) < authority.size();
  return (secure ? "https://" : "http://") + authority + std::string(has_port ? "" : usual_port(secure));
}

std::string Endpoint::host() const {
  const std::string name = base::lower_case(authority.substr(0, port_position(authority)));
  return name.starts_with('[') ? name.substr(1, name.size() - 2) : name;
}

std::uint16_t Endpoint::port() const {
  const std::string text = url();
  std::uint16_t number = 0;
  std::from_chars(text.data() + text.rfind(':') + 1, text.data() + text.size(), number);
  return number;
}

std::string ip_bytes(const std::string& host) {
  const bool v6 = host.contains(':');
  std::string bytes(v6 ? 16 : 4, '\0');
  return ::inet_pton(v6 ? AF_INET6 : AF_INET, host.c_str(), bytes.data()) == 1 ? bytes : "";
}

std::optional<Endpoint> parse_endpoint(std::string_view url) {
  const bool secure = url.starts_with("https://");
  if (!secure && !url.starts_with("http://")) return std::nullopt;
  url.remove_prefix(url.find("//") + 2);
  while (url.ends_with('/')) url.remove_suffix(1);
  std::string_view authority = url.substr(0, url.find('/'));
  const std::string_view path = url.substr(authority.size());
  const std::string_view host = authority.substr(0, port_position(authority)), port = authority.substr(host.size());
  const bool bracketed = host.starts_with('[') && host.ends_with(']');
  if (host.empty() || !has_only_letters_digits_and(bracketed ? "[]:." : "-._", host) ||
      !has_only_letters_digits_and("-._~/", path))
    return std::nullopt;
  if (!port.empty()) {
    std::uint16_t number = 0;
    const char* const end = port.data() + port.size();
    if (std::from_chars(port.data() + 1, end, number).ptr != end || number == 0) return std::nullopt;
  }
  if (port == usual_port(secure)) authority = host;
  return Endpoint{secure, std::string(authority), std::string(path)};
}

Endpoint aws_endpoint(std::string_view service, const std::string& region, EndpointVariant variant) {
  const Partition& partition =
      *std::ranges::find_if(kPartitions, [&](const Partition& one) { return region.starts_with(one.region_prefix); });
  const bool is_s3 = service == "s3";
  // In GovCloud, the standard endpoint of STS is the one for FIPS.
  const bool always_fips = !is_s3 && !variant.dual_stack && region.starts_with("us-gov-");
  std::string host(service);
  if (variant.fips && !always_fips) host += "-fips";
  if (variant.dual_stack && is_s3) host += ".dualstack";
  return {.authority = host + '.' + region + '.' +
                       (variant.dual_stack && !is_s3 ? partition.dual_stack_domain : partition.domain)};
}

bool is_region(std::string_view text) {
  return !text.empty() && has_only_letters_digits_and("-_", text);
}

Endpoint bucket_endpoint(const std::optional<Endpoint>& configured, const std::string& region, AddressStyle style,
                         const std::string& bucket, EndpointVariant variant) {
  Endpoint endpoint = configured.value_or(aws_endpoint("s3", region, variant));
  if (configured ? style == AddressStyle::kVirtual && ip_bytes(endpoint.host()).empty()
                 : style != AddressStyle::kPath && is_host_label(bucket))
    endpoint.authority = bucket + '.' + endpoint.authority;
  else
    endpoint.path += '/' + bucket;
  return endpoint;
}

std::string uri_encoded(std::string_view text, std::string_view kept) {
  constexpr std::string_view kHexDigits = "0123456789ABCDEF", kUnreserved = "-._~";
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (is_letter_or_digit(c) || kUnreserved.contains(c) || kept.contains(c))
      encoded += c;
    else
      encoded += {'%', kHexDigits[byte >> 4], kHexDigits[byte & 15]};
  }
  return encoded;
}

std::optional<std::string> uri_decoded(std::string_view text) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    auto byte = static_cast<unsigned char>(text[i] == '+' ? ' ' : text[i]);
    if (text[i] == '%') {
      const char* const digits = text.data() + i + 1;
      if (i + 2 >= text.size() || std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) return std::nullopt;
      i += 2;
    }
    decoded += static_cast<char>(byte);
  }
  return decoded;
}

std::string query_text(const Query& query) {
  std::string text;
  for (const auto& [name, value] : query) text += (text.empty() ? "" : "&") + name + '=' + uri_encoded(value);
  return text;
}

}  // namespace etcdpp::objects
