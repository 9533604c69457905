#include "name_constraints.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "certificate.h"
#include "host_names.h"

namespace etcdpp::net {
namespace {

// The kinds of a GeneralName.
constexpr keys::Tag kMailName = keys::Tag::kField1;
constexpr keys::Tag kDnsName = keys::Tag::kField2;
constexpr keys::Tag kUriName = keys::Tag::kField6;
constexpr keys::Tag kAddressName = keys::Tag::kField7;

constexpr const char* kIncomparableName = "cannot be matched against the constraints";

const char* constraint_fault(bool permitted, bool excluded) {
  if (!permitted) return "is not permitted by the constraints";
  return excluded ? "is excluded by the constraints" : nullptr;
}

bool is_domain_constraint(std::string_view text) {
  return text != "." && is_loose_domain(text.substr(text.starts_with('.') ? 1 : 0));
}

/// Whether no one follows a zero.
bool is_network_mask(std::string_view mask) {
  const std::size_t edge = mask.find_first_not_of('\xff');
  if (edge == std::string_view::npos) return true;
  const auto byte = static_cast<unsigned char>(mask[edge]);
  return std::countl_one(byte) == std::popcount(byte) &&
         mask.find_first_not_of('\0', edge + 1) == std::string_view::npos;
}

std::string masked_address(std::string_view address, std::string_view mask) {
  std::string network(address);
  std::ranges::transform(address, mask, network.begin(), [](char a, char m) { return static_cast<char>(a & m); });
  return network;
}

std::string_view from_first_dot(std::string_view name) {
  return name.substr(std::min(name.size(), name.find('.')));
}

}  // namespace

AlternativeNames AlternativeNames::read(keys::DerReader value) {
  AlternativeNames names;
  for (keys::DerReader list = value.enter(keys::Tag::kSequence); list.more();) {
    const keys::DerElement name = list.any();
    if (name.tag == kAddressName) {
      list.require(address_from_bytes(name.content).has_value());
      names.addresses.emplace_back(name.content);
    } else if (name.tag == kDnsName || name.tag == kMailName) {
      list.require(is_ascii_text(name.content));
      (name.tag == kDnsName ? names.dns_names : names.mail_addresses).emplace_back(name.content);
    } else if (name.tag == kUriName) {
      const auto authority = authority_of_uri(name.content);
      list.require(is_ascii_text(name.content) && authority);
      names.uri_authorities.push_back(authority.value_or(""));
    }
  }
  return names;
}

void NameConstraints::Domains::add(std::string_view domain) {
  const std::string lower = in_lower_case(domain);
  if (lower.contains('.')) parents_.emplace(from_first_dot(lower));
  domains_.insert(lower);
}

bool NameConstraints::Domains::cover(std::string_view name) const {
  if (domains_.contains("") || domains_.contains(name)) return true;
  for (std::size_t dot = name.find('.'); dot != std::string_view::npos; dot = name.find('.', dot + 1)) {
    if (domains_.contains(name.substr(dot)) || domains_.contains(name.substr(dot + 1))) return true;
  }
  return false;
}

bool NameConstraints::Domains::touch(std::string_view name) const {
  return cover(name) || (name.starts_with('*') && parents_.contains(from_first_dot(name)));
}

void NameConstraints::Subtrees::read(keys::DerReader list) {
  while (list.more()) {
    const keys::DerElement base = list.enter(keys::Tag::kSequence).any();
    const std::string_view text = base.content;
    if (base.tag == kAddressName) {
      const std::string_view mask = text.substr(text.size() / 2);
      list.require((text.size() == 8 || text.size() == 32) && is_network_mask(mask));
      networks[std::string(mask)].insert(masked_address(text.substr(0, mask.size()), mask));
    } else if (base.tag == kMailName && text.contains('@')) {
      const auto mailbox = parse_mailbox(text);
      list.require(is_ascii_text(text) && mailbox);
      if (mailbox) mailboxes.insert(*mailbox);
    } else if (base.tag == kMailName || base.tag == kDnsName) {
      list.require(is_domain_constraint(text));
      (base.tag == kDnsName ? dns_names : mail_domains).add(text);
    } else if (base.tag == kUriName) {
      list.require(is_domain_constraint(text) && (text.starts_with('[') || !canonical_address(text)));
      uris.add(text);
    } else {
      has_unknown_kind = true;
    }
  }
}

bool NameConstraints::Subtrees::cover_address(std::string_view address) const {
  // A wider network of IPv6 does not cover the IPv4 addresses within it.
  constexpr std::string_view kIpv4Within("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);
  return std::ranges::any_of(networks, [&](const auto& of_one_mask) {
    const auto& [mask, listed] = of_one_mask;
    if (mask.size() != address.size()) return false;
    const std::string network = masked_address(address, mask);
    return listed.contains(network) && network.starts_with(kIpv4Within) == address.starts_with(kIpv4Within);
  });
}

NameConstraints::NameConstraints(keys::DerReader value) {
  keys::DerReader lists = value.enter(keys::Tag::kSequence);
  const keys::DerReader permitted = lists.enter_if_present(keys::Tag::kGroup0);
  const keys::DerReader excluded = lists.enter_if_present(keys::Tag::kGroup1);
  value.require(!value.more() && !lists.more() && (permitted.more() || excluded.more()));
  permitted_.read(permitted);
  excluded_.read(excluded);
}

const char* NameConstraints::judge_address(std::string_view address) const {
  return constraint_fault(permitted_.networks.empty() || permitted_.cover_address(address),
                          excluded_.cover_address(address));
}

const char* NameConstraints::judge_dns_name(std::string_view name) const {
  if (!is_loose_domain(name)) return kIncomparableName;
  const std::string lower = in_lower_case(name);
  return constraint_fault(permitted_.dns_names.empty() || permitted_.dns_names.cover(lower),
                          excluded_.dns_names.touch(lower));
}

const char* NameConstraints::judge_uri(std::string_view authority) const {
  const auto domain = domain_of_authority(authority);
  if (!domain) return kIncomparableName;
  const std::string lower = in_lower_case(*domain);
  return constraint_fault(permitted_.uris.empty() || permitted_.uris.cover(lower), excluded_.uris.touch(lower));
}

const char* NameConstraints::judge_mail_address(std::string_view address) const {
  const auto mailbox = parse_mailbox(address);
  if (!mailbox) return kIncomparableName;
  const bool any = permitted_.mailboxes.empty() && permitted_.mail_domains.empty();
  return constraint_fault(
      any || permitted_.mailboxes.contains(*mailbox) || permitted_.mail_domains.cover(mailbox->domain),
      excluded_.mailboxes.contains(*mailbox) || excluded_.mail_domains.touch(mailbox->domain));
}

std::string NameConstraints::objection_to(const AlternativeNames& names) const {
  const auto objection = [](const std::string& kind, std::string_view name, const char* fault) {
    return "the " + kind + " \"" + shown(name) + "\" " + fault;
  };
  for (const std::string& address : names.addresses) {
    if (const char* fault = judge_address(address)) {
      return objection("IP address", address_from_bytes(address).value_or(""), fault);
    }
  }
  for (const std::string& name : names.dns_names) {
    if (const char* fault = judge_dns_name(name)) return objection("DNS name", name, fault);
  }
  for (const std::string& authority : names.uri_authorities) {
    if (const char* fault = judge_uri(authority)) return objection("URI with the host", authority, fault);
  }
  for (const std::string& address : names.mail_addresses) {
    if (const char* fault = judge_mail_address(address)) return objection("email address", address, fault);
  }
  return {};
}

}  // namespace etcdpp::net
