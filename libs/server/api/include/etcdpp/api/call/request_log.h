#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/net/grpc_server.h>

namespace etcdpp::server {

/// Logs "request stats" for a unary call that took longer than --warning-unary-request-duration. At level debug, it
/// logs every call. As in etcd, "response count" is the `count` of a Range or the number of deleted keys, and "request
/// count" is the number of operations that a Txn has run. The services report them with GrpcCall::set_item_count().
void log_request(const net::SlowCall& call, const base::Clock& clock, base::Logger& logger);

/// The fields of a message as text, from its first bytes: `key:"a" value_size:3`. Values are secret, so only their size
/// is shown. If `head` does not have the whole message, "…" marks the missing part.
std::string request_text(const google::protobuf::Descriptor& type, std::string_view head, std::size_t whole_bytes);

}  // namespace etcdpp::server
