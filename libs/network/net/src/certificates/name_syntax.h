#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

namespace etcdpp::net {

// The syntax of the names in a certificate, as Go's crypto/x509 and net/url accept it.

bool is_ascii_text(std::string_view text);

/// Whether the text is empty, or consists of labels of visible ASCII characters, with single dots between them.
bool is_loose_domain(std::string_view text);

struct Mailbox {
  std::string local;  ///< without quotes and escapes
  std::string domain;

  auto operator<=>(const Mailbox&) const = default;
};

/// Parses an address of RFC 2821. The domain of the result is in lower case.
std::optional<Mailbox> parse_mailbox(std::string_view text);

/// The host of a URI with its port. It is empty if the URI has none, and absent if the URI is malformed.
std::optional<std::string> authority_of_uri(std::string_view uri);

/// The domain in a result of authority_of_uri(). It is absent if that is empty, malformed, or an IP address.
std::optional<std::string_view> domain_of_authority(std::string_view authority);

std::string in_lower_case(std::string_view text);

}  // namespace etcdpp::net
