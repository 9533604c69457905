#pragma once

#include <string>
#include <string_view>

namespace etcdpp::client {

/// Reduces gRPC's message about a channel that cannot connect to its cause, such as "connection refused". The wording
/// around the cause differs between versions of gRPC. Causes from the operating system read as they do in etcdctl.
std::string dial_failure_cause(std::string_view grpc_message);

}  // namespace etcdpp::client
