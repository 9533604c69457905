#pragma once

#include <functional>
#include <string_view>

#include <etcdpp/net/grpc_call.h>

namespace etcdpp::server {

/// Gets the status with which the service has ended a call, and the first bytes of its first answer.
using OnOutcome = std::move_only_function<void(const net::Status& status, std::string_view answer)>;

/// Returns a call that passes everything on to `call`, and runs `on_outcome` once, in the thread of the call.
///
/// The outcome is what the service has said, even if the client has left before: a write is executed all the same. If
/// the service says nothing, it is CANCELLED. With `wants_answer`, the outcome of a long answer waits for its first
/// bytes.
net::CallRef witness(net::CallRef call, bool wants_answer, OnOutcome on_outcome);

}  // namespace etcdpp::server
