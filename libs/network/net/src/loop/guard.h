#pragma once

#include <cstdint>
#include <string_view>

namespace etcdpp::net {

/// A reason for which the server closes an accepted connection.
enum class Guard : std::uint8_t {
  kHandshakeTimeout,
  kWrongProtocol,
  kProtocolError,
  kRequestTooLarge,
  kHeaderListTooLarge,
  kTooManyRequests,
  kTooManyPings,
  kTooManyResets,
  kTooManyControlFrames,
  kIdleTimeout,
  kHeaderTimeout,
  kBodyTimeout,
  kKeepaliveTimeout,
  kAnswersNotRead,
  kWriteTimeout,
  kTcpTimeout,
};

/// The word in log lines, metrics and GOAWAY frames.
std::string_view name_of_guard(Guard guard);
/// What has happened, and what an operator can do.
std::string_view explanation_of(Guard guard);

// These functions count for <etcdpp/net/guards.h>. They can be called from any thread.

void count_closed_connection(Guard guard);
void count_slowed_connection();

}  // namespace etcdpp::net
