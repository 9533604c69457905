#pragma once

#include <chrono>
#include <functional>
#include <string_view>

#include <etcdpp/base/clock.h>
#include <etcdpp/state/entry/request_codec.h>
#include <etcdpp/state/waiters.h>

namespace etcdpp::server {

/// Proposes a request of the member itself, in whatever term. `done` runs in the task loop.
using ProposeOwn = std::function<void(RequestField field, std::string_view request, Done<ResponseMessage> done)>;

/// The member's own proposals are repeated after this pause, because the reason for a refusal usually lasts a while.
inline constexpr base::Duration kOwnRetryPause = std::chrono::milliseconds(500);

}  // namespace etcdpp::server
