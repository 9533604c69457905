#include "name_syntax.h"

#include <algorithm>

#include "basics/ascii.h"
#include "host_names.h"

namespace etcdpp::net {
namespace {

bool has_only_alnum_or(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [others](char c) { return ascii_alnum(c) || others.contains(c); });
}

/// Both take the local part of a mailbox from the start of `text`.
std::optional<std::string> take_quoted_local_part(std::string_view& text) {
  std::string local;
  for (std::size_t at = 1; at < text.size(); ++at) {
    if (text[at] == '"') {
      text.remove_prefix(at + 1);
      return local;
    }
    if (text[at] == '\t') break;
    if (text[at] == '\\') ++at;
    if (at == text.size() || text[at] == '\0' || text[at] == '\n' || text[at] == '\r') break;
    local += text[at];
  }
  return std::nullopt;
}

std::optional<std::string> take_plain_local_part(std::string_view& text) {
  std::string local;
  for (; !text.empty(); text.remove_prefix(1)) {
    if (text[0] == '\\' && text.size() > 1) {
      text.remove_prefix(1);
    } else if (!has_only_alnum_or(text.substr(0, 1), "!#$%&'*+-/=?^_`{|}~.")) {
      break;
    }
    local += text[0];
  }
  if (local.empty() || local.starts_with('.') || local.ends_with('.') || local.contains("..")) return std::nullopt;
  return local;
}

bool has_whole_escapes(std::string_view text) {
  for (std::size_t at = text.find('%'); at != std::string_view::npos; at = text.find('%', at + 1)) {
    if (at + 2 >= text.size() || hex_digit(text[at + 1]) < 0 || hex_digit(text[at + 2]) < 0) return false;
  }
  return true;
}

/// Takes the scheme and its colon from the start of `uri`, if it has one.
std::string_view take_uri_scheme(std::string_view& uri) {
  const std::string_view scheme = uri.substr(0, uri.find(':'));
  if (scheme.empty() || scheme.size() == uri.size() || !ascii_alnum(scheme[0]) || ascii_digit(scheme[0]) ||
      !has_only_alnum_or(scheme, "+-.")) {
    return {};
  }
  uri.remove_prefix(scheme.size() + 1);
  return scheme;
}

bool is_optional_uri_port(std::string_view text) {
  return text.empty() || (text[0] == ':' && std::ranges::all_of(text.substr(1), ascii_digit));
}

std::optional<std::string> checked_uri_host(std::string_view scheme, std::string_view host) {
  if (!has_only_alnum_or(host, "-._~!$&'()*+,;=:[]<>\"%") || host.find('[', 1) != std::string_view::npos) {
    return std::nullopt;
  }
  std::size_t port = 0;
  if (host.starts_with('[')) {
    port = host.rfind(']') + 1;
    if (port == 0) return std::nullopt;
    const std::string_view inside = host.substr(1, port - 2), address = inside.substr(0, inside.find("%25"));
    if (!address.contains(':') || !canonical_address(address) || inside.ends_with("%25")) return std::nullopt;
  } else {
    const bool of_web = equal_ignoring_case(scheme, "http") || equal_ignoring_case(scheme, "https");
    port = std::min(host.size(), of_web ? host.find(':') : host.rfind(':'));
  }
  if (!is_optional_uri_port(host.substr(port))) return std::nullopt;
  // Any other escape is forbidden in a host, or stands for a byte that no domain has.
  std::string plain;
  for (std::size_t at = 0; at < host.size(); ++at) {
    plain += host[at];
    if (host[at] != '%') continue;
    if (host.substr(at, 3) != "%25") return std::nullopt;
    at += 2;
  }
  return is_loose_domain(plain) ? std::optional(plain) : std::nullopt;
}

}  // namespace

bool is_ascii_text(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; });
}

bool is_loose_domain(std::string_view text) {
  return !text.starts_with('.') && !text.ends_with('.') && !text.contains("..") &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

std::optional<Mailbox> parse_mailbox(std::string_view text) {
  const auto local = text.starts_with('"') ? take_quoted_local_part(text) : take_plain_local_part(text);
  if (!local || !text.starts_with('@') || !is_loose_domain(text.substr(1))) return std::nullopt;
  return Mailbox{*local, in_lower_case(text.substr(1))};
}

std::optional<std::string> authority_of_uri(std::string_view uri) {
  const std::size_t fragment = std::min(uri.size(), uri.find('#'));
  if (!has_whole_escapes(uri.substr(fragment))) return std::nullopt;
  uri = uri.substr(0, fragment);
  if (std::ranges::any_of(uri, [](unsigned char c) { return c < ' ' || c > '~'; })) return std::nullopt;
  const std::string_view scheme = take_uri_scheme(uri);
  uri = uri.substr(0, uri.find('?'));
  if (!scheme.empty() && !uri.starts_with('/')) return "";
  if (!has_whole_escapes(uri) || uri.substr(0, uri.find('/')).contains(':')) return std::nullopt;
  if (!uri.starts_with("//") || (scheme.empty() && uri.starts_with("///"))) return "";
  const std::string_view authority = uri.substr(2, uri.find('/', 2) - 2);
  const std::size_t host = authority.rfind('@') + 1;
  if (!has_only_alnum_or(authority.substr(0, host), "-._:~!$&'()*+,;=%@")) return std::nullopt;
  return checked_uri_host(scheme, authority.substr(host));
}

std::optional<std::string_view> domain_of_authority(std::string_view authority) {
  const std::string_view domain = authority.substr(0, authority.rfind(':'));
  const bool has_port = domain.size() < authority.size();
  if (authority.empty() || authority.starts_with('[') || domain.contains(':') || (has_port && domain.contains(']')) ||
      canonical_address(domain) || !is_loose_domain(domain)) {
    return std::nullopt;
  }
  return domain;
}

std::string in_lower_case(std::string_view text) {
  std::string lower(text);
  std::ranges::transform(lower, lower.begin(), ascii_lower);
  return lower;
}

}  // namespace etcdpp::net
