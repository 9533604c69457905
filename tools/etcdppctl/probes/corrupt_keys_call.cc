#include "corrupt_keys_call.h"

#include <thread>

#include <etcdpp/client/client.h>

#include "unary_call.h"

namespace etcdpp::ctl {

std::optional<etcdserverpb::RangeResponse> ask_corrupt_keys(client::Client& client, std::chrono::milliseconds limit) {
  constexpr std::chrono::milliseconds kBetweenCalls{100};
  // Each of the keys may be as long as a request.
  constexpr std::size_t kMaxResponseBytes = 64U << 20;
  const auto token = client.log_in({.timeout = limit});
  if (!token) return std::nullopt;
  for (const auto end = std::chrono::steady_clock::now() + limit; std::chrono::steady_clock::now() < end;
       std::this_thread::sleep_for(kBetweenCalls)) {
    const auto answer =
        call_unary(client.options().endpoints.front(), client.options().tls, *token,
                   {.path = "/etcdpp.Repair/CorruptKeys", .max_receive_message = kMaxResponseBytes}, {}, limit);
    if (!answer) break;
    etcdserverpb::RangeResponse keys;
    if (answer->status.ok() && keys.ParseFromString(answer->message)) return keys;
    if (answer->status.code != net::StatusCode::kUnavailable || answer->status.message == net::GrpcClient::kNotSent)
      break;
  }
  return std::nullopt;
}

}  // namespace etcdpp::ctl
