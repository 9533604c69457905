#pragma once

#include <etcdpp/base/bytes.h>

namespace etcdpp::inspect::database {

/// Parses `bytes` as a protobuf message. Returns false if they are not one.
template <typename Message>
bool parse(base::BytesView bytes, Message& message) {
  return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

}  // namespace etcdpp::inspect::database
