#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace etcdpp::inspect::log {

/// Tables that describe the payloads of a log: the names, numbers and kinds of fields, which of them are secret, and
/// since which version of etcd they exist.
///
/// waldump uses these instead of the generated protobuf classes, because it also reads messages that those refuse,
/// finds the position of a field in the bytes, has no limit of nesting, and is fast. The tests compare the results with
/// the generated classes.

/// A minor version of etcd, written as 300, 304 or 307.
using EtcdVersion = std::uint16_t;

enum class FieldKind : std::uint8_t { kUnsigned, kSigned, kId, kBool, kBytes, kText, kSecret, kEnum, kMessage };

struct EnumValue {
  int number;
  const char* name;
};

struct MessageType;

struct Field {
  std::uint32_t number;
  const char* name;
  FieldKind kind;
  bool repeated = false;
  /// The default value is worth showing too (EQUAL of a comparison, GET of an alarm).
  bool shown_when_absent = false;
  const MessageType* message = nullptr;
  std::span<const EnumValue> values = {};
  EtcdVersion since = 300;
  /// Older encoders write all fields, including empty ones, which are not worth showing.
  bool hidden_when_empty = false;
};

struct MessageType {
  const char* name;
  std::span<const Field> fields;
  EtcdVersion since = 300;

  const Field* find(std::uint32_t number) const;
};

/// The name of a value. It is empty if only a later version of etcd knows the value.
std::string_view enum_name(const Field& field, std::int64_t value);

extern const MessageType kMetadataType;
extern const MessageType kHardStateType;
extern const MessageType kSnapshotMarkerType;
extern const MessageType kConfChangeType;
extern const MessageType kConfChangeV2Type;
/// All its fields except `header` and `ID` are requests.
extern const MessageType kRequestType;

/// A request to the tree store of etcd 2. etcd 3.0 to 3.5 still write such requests for the names of members and the
/// version of the cluster. In the log, it is either the whole entry, in the place of an InternalRaftRequest, or field 2
/// of one.
extern const Field kV2Request;
/// The same for the users of that store. Their values contain password hashes.
extern const Field kV2UserRequest;

inline constexpr std::uint32_t kRequestIdField = 1;
inline constexpr std::uint32_t kV2RequestField = 2;
inline constexpr std::uint32_t kRequestHeaderField = 100;

}  // namespace etcdpp::inspect::log
