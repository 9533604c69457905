#include "fields.h"

#include <algorithm>
#include <chrono>
#include <optional>

#include <etcdpp/base/utf8.h>
#include <etcdpp/keys/der.h>
#include <etcdpp/net/errc.h>

#include "basics/ascii.h"
#include "name_syntax.h"

namespace etcdpp::net {
namespace {

using keys::DerElement;
using keys::DerReader;
using keys::Tag;

constexpr std::string_view kCommonNameId = "\x55\x04\x03";
constexpr std::string_view kRsaKeyId = "\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01";
constexpr std::string_view kEcKeyId = "\x2a\x86\x48\xce\x3d\x02\x01";
constexpr std::string_view kEd25519KeyId = "\x2b\x65\x70";
constexpr std::size_t kEd25519KeyBytes = 32;

bool is_negative_integer(std::string_view bytes) {
  return !bytes.empty() && (bytes[0] & 0x80) != 0;
}

std::optional<std::string> text_of_bmp_string(std::string_view bytes) {
  if (bytes.size() % 2 != 0) return std::nullopt;
  if (bytes.ends_with(std::string_view("\0\0", 2))) bytes.remove_suffix(2);
  std::string text;
  for (; !bytes.empty(); bytes.remove_prefix(2)) {
    const char32_t point = static_cast<unsigned char>(bytes[0]) * 256u + static_cast<unsigned char>(bytes[1]);
    // These are surrogates and noncharacters.
    if ((point >= 0xd800 && point <= 0xdfff) || (point >= 0xfdd0 && point <= 0xfdef) || point >= 0xfffe) return {};
    base::append_utf8(point, text);
  }
  return text;
}

/// The value of an attribute in UTF-8.
std::optional<std::string> text_of_attribute(const DerElement& value) {
  const auto if_valid = [&value](bool valid) {
    return valid ? std::optional(std::string(value.content)) : std::nullopt;
  };
  switch (value.tag) {
    case Tag::kUtf8String:
      return if_valid(base::is_utf8(value.content));
    case Tag::kIa5String:
      return if_valid(is_ascii_text(value.content));
    case Tag::kNumericString:
      return if_valid(value.content.find_first_not_of("0123456789 ") == std::string_view::npos);
    case Tag::kPrintableString:
      return if_valid(std::ranges::all_of(
          value.content, [](char c) { return ascii_alnum(c) || std::string_view(" '()+,-./:=?*&").contains(c); }));
    case Tag::kBmpString:
      return text_of_bmp_string(value.content);
    case Tag::kT61String: {
      std::string text;
      for (const char latin1 : value.content) base::append_utf8(static_cast<unsigned char>(latin1), text);
      return text;
    }
    default:
      return std::nullopt;
  }
}

/// Checks a distinguished name, and returns its last common name.
std::string read_distinguished_name(DerReader name) {
  std::string common_name;
  for (DerReader parts = name.enter(Tag::kSequence); parts.more();) {
    for (DerReader attributes = parts.enter(Tag::kSet); attributes.more();) {
      DerReader attribute = attributes.enter(Tag::kSequence);
      const std::string_view id = attribute.object_id();
      const auto text = text_of_attribute(attribute.any());
      attribute.require(text.has_value());
      if (text && id == kCommonNameId) common_name = *text;
    }
  }
  return common_name;
}

/// Seconds since 1970. The short form may lack its seconds, and both may have an offset instead of "Z".
std::int64_t read_validity_time(DerReader& validity) {
  const bool is_short = validity.is_at(Tag::kUtcTime);
  std::string_view text = validity.content(is_short ? Tag::kUtcTime : Tag::kGeneralizedTime);
  const auto take = [&](int most) {
    const bool digits = text.size() >= 2 && ascii_digit(text[0]) && ascii_digit(text[1]);
    const int number = digits ? (text[0] - '0') * 10 + (text[1] - '0') : 0;
    validity.require(digits && number <= most);
    text.remove_prefix(digits ? 2 : 0);
    return number;
  };
  int year = take(99);
  year = is_short ? year + (year < 50 ? 2000 : 1900) : year * 100 + take(99);
  const int month = take(12), day = take(31), hour = take(23), minute = take(59);
  const int second = is_short && !text.empty() && !ascii_digit(text[0]) ? 0 : take(59);
  int minutes_ahead = 0;
  if (text.starts_with('+') || text.starts_with('-')) {
    const int sign = text[0] == '+' ? 1 : -1;
    text.remove_prefix(1);
    const int hours = take(24);
    minutes_ahead = sign * (hours * 60 + take(59));
  }
  const std::chrono::year_month_day date = std::chrono::year(year) / month / day;
  validity.require(date.ok() && text == (minutes_ahead == 0 ? "Z" : ""));
  const std::int64_t days = date.ok() ? std::chrono::sys_days(date).time_since_epoch().count() : 0;
  return ((days * 24 + hour) * 60 + minute - minutes_ahead) * 60 + second;
}

void check_public_key_form(DerReader info) {
  DerReader algorithm = info.enter(Tag::kSequence);
  const std::string_view id = algorithm.object_id();
  const DerElement parameters = algorithm.more() ? algorithm.any() : DerElement();
  const std::string_view key = info.bits();
  if (id == kRsaKeyId) {
    DerReader numbers = info.within(key).enter(Tag::kSequence);
    info.require(parameters.tag == Tag::kNull && !is_negative_integer(numbers.big_integer()) && numbers.integer() > 0);
  } else if (id == kEcKeyId) {
    info.require(key.starts_with('\x04'));  // not compressed
  } else if (id == kEd25519KeyId) {
    info.require(parameters.encoded.empty() && key.size() == kEd25519KeyBytes);
  }
}

}  // namespace

base::Result<CertificateFields> read_certificate_fields(std::string_view der) {
  const auto refuse = [](const std::string& why) { return base::Error(Errc::kBadCertificate, "x509: " + why); };
  CertificateFields fields;
  bool sound = true;
  DerReader certificate = DerReader(der, sound).enter(Tag::kSequence);
  DerReader signed_part = certificate.enter(Tag::kSequence);
  const std::int64_t version = signed_part.is_at(Tag::kGroup0) ? signed_part.enter(Tag::kGroup0).integer() : 0;
  if (version < 0 || version > 2) return refuse("invalid version");
  fields.version = version + 1;
  if (is_negative_integer(signed_part.big_integer())) return refuse("negative serial number");
  const std::string_view inner_algorithm = signed_part.content(Tag::kSequence);
  const std::string_view outer_algorithm = certificate.content(Tag::kSequence);
  certificate.within(inner_algorithm).object_id();
  certificate.bits();
  fields.issuer = signed_part.element(Tag::kSequence).encoded;
  DerReader validity = signed_part.enter(Tag::kSequence);
  fields.subject = signed_part.element(Tag::kSequence).encoded;
  fields.public_key = signed_part.element(Tag::kSequence).encoded;
  if (fields.version == 3) {
    // These are the unique identifiers of the issuer and the subject.
    signed_part.enter_if_present(Tag::kField1);
    signed_part.enter_if_present(Tag::kField2);
    if (signed_part.is_at(Tag::kGroup3)) fields.extensions = signed_part.enter(Tag::kGroup3).content(Tag::kSequence);
  }
  if (!sound) return refuse("malformed certificate");
  if (inner_algorithm != outer_algorithm) return refuse("inner and outer signature algorithm identifiers don't match");

  read_distinguished_name(certificate.within(fields.issuer));
  fields.common_name = read_distinguished_name(certificate.within(fields.subject));
  if (!sound)
    return refuse("invalid RDNSequence: the subject or issuer has a character that its kind of string forbids");
  fields.not_before_seconds = read_validity_time(validity);
  fields.not_after_seconds = read_validity_time(validity);
  if (!sound) return refuse("malformed validity");
  check_public_key_form(certificate.within(fields.public_key).enter(Tag::kSequence));
  if (!sound) return refuse("malformed or compressed public key");
  return fields;
}

}  // namespace etcdpp::net
