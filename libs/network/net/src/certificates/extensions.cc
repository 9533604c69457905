#include "extensions.h"

#include <openssl/objects.h>

#include <array>
#include <set>

#include <etcdpp/net/errc.h>

#include "openssl.h"

namespace etcdpp::net {
namespace {

using keys::DerReader;
using keys::Tag;

constexpr std::string_view kServerAuthId = "\x2b\x06\x01\x05\x05\x07\x03\x01";
constexpr std::string_view kClientAuthId = "\x2b\x06\x01\x05\x05\x07\x03\x02";
constexpr std::string_view kAnyUsageId("\x55\x1d\x25\x00", 4);

/// What OpenSSL knows about the object identifier of an extension.
struct ExtensionKind {
  explicit ExtensionKind(std::string_view id) {
    const std::string encoded = keys::der_element(Tag::kObjectId, id);
    const auto* at = reinterpret_cast<const unsigned char*>(encoded.data());
    const Owned<ASN1_OBJECT, ASN1_OBJECT_free> object(d2i_ASN1_OBJECT(nullptr, &at, std::ssize(encoded)));
    std::array<char, 128> text{};
    if (object && OBJ_obj2txt(text.data(), text.size(), object.get(), 0) > 0) name = text.data();
    number = OBJ_obj2nid(object.get());
  }
  std::string name = "with a very long identifier";
  int number = NID_undef;
};

void read_key_usage(DerReader value, Extensions& found) {
  // There are nine usages. keyCertSign is the sixth.
  const std::string_view bits = value.bits();
  const bool any = !bits.empty() && (bits[0] != 0 || (bits.size() > 1 && (bits[1] & 0x80) != 0));
  found.may_sign_certificates = !any || (bits[0] & 0x04) != 0;
}

void read_extended_usage(DerReader list, Extensions& found) {
  found.for_servers = found.for_clients = !list.more();
  while (list.more()) {
    const std::string_view usage = list.object_id();
    found.for_servers |= usage == kServerAuthId || usage == kAnyUsageId;
    found.for_clients |= usage == kClientAuthId || usage == kAnyUsageId;
  }
}

void read_basic_constraints(DerReader fields, Extensions& found) {
  found.is_authority = fields.is_at(Tag::kBoolean) && fields.boolean();
  if (!fields.is_at(Tag::kInteger)) return;
  const std::int64_t most = fields.integer();
  fields.require(most >= 0);
  found.most_intermediates = most;
}

void read_own_policies(DerReader list, Policies& found) {
  while (list.more()) list.require(found.own.emplace(list.enter(Tag::kSequence).long_object_id()).second);
}

void read_policy_mappings(DerReader list, Policies& found) {
  while (list.more()) {
    DerReader mapping = list.enter(Tag::kSequence);
    const std::string from(mapping.content(Tag::kObjectId));
    found.mappings[from].emplace(mapping.content(Tag::kObjectId));
  }
}

void read_policy_constraints(DerReader fields, Policies& found) {
  if (fields.is_at(Tag::kField0)) found.require_explicit = fields.integer(Tag::kField0);
  if (fields.is_at(Tag::kField1)) found.inhibit_mapping = fields.integer(Tag::kField1);
}

void check_distribution_points(DerReader list) {
  while (list.more()) {
    DerReader point = list.enter(Tag::kSequence);
    if (!point.is_at(Tag::kGroup0)) continue;
    for (DerReader names = point.enter(Tag::kGroup0).enter(Tag::kGroup0); names.is_at(Tag::kField6);) names.any();
  }
}

void check_information_access(DerReader list) {
  while (list.more()) {
    DerReader access = list.enter(Tag::kSequence);
    access.object_id();
    if (access.is_at(Tag::kField6)) access.any();
  }
}

/// Returns whether Go handles all that the extension says.
bool read_extension(int number, DerReader value, Extensions& found) {
  switch (number) {
    case NID_subject_alt_name:
      found.encoded_names = value.rest();
      found.names = AlternativeNames::read(value);
      return !found.names.empty();
    case NID_name_constraints:
      return !found.name_constraints.emplace(value).has_unknown_kind();
    case NID_key_usage:
      read_key_usage(value, found);
      return true;
    case NID_ext_key_usage:
      read_extended_usage(value.enter(Tag::kSequence), found);
      return true;
    case NID_basic_constraints:
      read_basic_constraints(value.enter(Tag::kSequence), found);
      return true;
    case NID_subject_key_identifier:
      found.key_id = value.content(Tag::kOctetString);
      return true;
    case NID_authority_key_identifier:
      found.issuer_key_id = value.enter(Tag::kSequence).enter_if_present(Tag::kField0).rest();
      return true;
    case NID_certificate_policies:
      read_own_policies(value.enter(Tag::kSequence), found.policies);
      return true;
    case NID_policy_mappings:
      read_policy_mappings(value.enter(Tag::kSequence), found.policies);
      return true;
    case NID_policy_constraints:
      read_policy_constraints(value.enter(Tag::kSequence), found.policies);
      return true;
    case NID_inhibit_any_policy:
      found.policies.inhibit_any = value.integer();
      return true;
    case NID_crl_distribution_points:
      check_distribution_points(value.enter(Tag::kSequence));
      return true;
    case NID_info_access:
      check_information_access(value.enter(Tag::kSequence));
      return true;
    default:
      return false;
  }
}

bool is_never_critical(int number) {
  return number == NID_subject_key_identifier || number == NID_authority_key_identifier || number == NID_info_access;
}

}  // namespace

base::Result<Extensions> read_extensions(std::string_view list) {
  const auto refuse = [](const std::string& why) { return base::Error(Errc::kBadCertificate, "x509: " + why); };
  Extensions found;
  std::set<std::string_view> seen;
  bool sound = true;
  for (DerReader all(list, sound); all.more();) {
    DerReader extension = all.enter(Tag::kSequence);
    const std::string_view id = extension.object_id();
    const bool critical = extension.is_at(Tag::kBoolean) && extension.boolean();
    const DerReader value = extension.enter(Tag::kOctetString);
    if (!sound) return refuse("malformed extension");
    const ExtensionKind kind(id);
    if (!seen.insert(id).second) return refuse("certificate contains duplicate extension " + kind.name);
    if (critical && is_never_critical(kind.number)) return refuse(kind.name + " incorrectly marked critical");
    if (!read_extension(kind.number, value, found) && critical) found.unhandled = kind.name;
    if (!sound) return refuse("malformed extension " + kind.name);
  }
  return found;
}

}  // namespace etcdpp::net
