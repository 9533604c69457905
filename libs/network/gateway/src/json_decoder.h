#pragma once

#include <expected>
#include <string>
#include <string_view>

namespace google::protobuf {
class Descriptor;
}

namespace etcdpp::gateway {

/// Turns a JSON value into the protobuf bytes of a message of `type`. The grammar of the value must have been checked by
/// JsonSequence.
///
/// It accepts and refuses what Go's protojson accepts and refuses with etcd's options, and has its texts for errors:
/// names as in the schema or in camel case, unknown names, numbers in quotes, null for "not set", and so on. That is the
/// reason why this is not protobuf's own JSON parser, which is more lenient, has other texts, and uses recursion.
///
/// Pure. Memory: the bytes of the message, and 40 bytes for each message in it.
std::expected<std::string, std::string> decode_json(const google::protobuf::Descriptor& type, std::string_view value);

}  // namespace etcdpp::gateway
