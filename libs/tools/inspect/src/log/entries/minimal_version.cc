#include "minimal_version.h"

#include <algorithm>
#include <charconv>

#include <etcdpp/proto/wire.h>

namespace etcdpp::inspect::log {

namespace {

constexpr EtcdVersion kOldest = 300;
constexpr std::uint32_t kDowngradeVersionTestNumber = 9900;

EtcdVersion version_of(base::BytesView bytes, const MessageType& type, int depth) {
  EtcdVersion version = type.since;
  proto::WireReader reader(bytes);
  while (reader.next()) {
    const Field* field = type.find(reader.number());
    if (!field) continue;
    version = std::max(version, field->since);
    if (field->message && reader.is_bytes() && depth < kMaxNesting) version = std::max(version, version_of(reader.bytes(), *field->message, depth + 1));
    // These values were added after their enumerations.
    if (field->kind == FieldKind::kEnum && reader.is_varint()) {
      const std::string_view name = enum_name(*field, static_cast<std::int64_t>(reader.varint()));
      if (name == "NOT_EQUAL") version = std::max<EtcdVersion>(version, 301);
      if (name == "LEASE" || name == "CORRUPT") version = std::max<EtcdVersion>(version, 303);
    }
  }
  return version;
}

// This request names the version that it needs. Only etcd's tests send it.
EtcdVersion own_version(base::BytesView bytes) {
  proto::WireReader reader(bytes);
  std::string_view text;
  while (reader.next())
    if (reader.number() == 1 && reader.is_bytes()) text = reader.bytes();
  unsigned major = 0;
  unsigned minor = 0;
  const auto [dot, bad_major] = std::from_chars(text.data(), text.data() + text.size(), major);
  if (bad_major != std::errc() || dot == text.data() + text.size() || *dot != '.') return kOldest;
  if (std::from_chars(dot + 1, text.data() + text.size(), minor).ec != std::errc() || major > 600 || minor > 99) return kOldest;
  return static_cast<EtcdVersion>(major * 100 + minor);
}

}  // namespace

EtcdVersion minimal_version_of(const EntryView& entry) {
  if (entry.type == 1) return version_of(entry.data, kConfChangeType, 0);
  if (entry.type == 2) return version_of(entry.data, kConfChangeV2Type, 0);
  if (entry.request && entry.request->number == kDowngradeVersionTestNumber)
    return std::max<EtcdVersion>(own_version(entry.body), kOldest);
  if (entry.request && entry.request->number == kV2RequestField) return kOldest;
  return version_of(entry.data, kRequestType, 0);
}

}  // namespace etcdpp::inspect::log
