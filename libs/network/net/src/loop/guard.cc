#include "guard.h"

#include <array>
#include <atomic>
#include <cstddef>
#include <utility>

#include <etcdpp/net/guards.h>

namespace etcdpp::net {
namespace {

struct GuardText {
  std::string_view name;
  std::string_view explanation;
};

/// In the order of the enumerators.
constexpr auto kGuardTexts = std::to_array<GuardText>({
    {"handshake_timeout", "the TLS handshake took too long"},
    {"wrong_protocol", "this port serves only gRPC; send other requests to a port that serves HTTP"},
    {"protocol_error", "the client sent something that is not valid HTTP; check its URL, and whether it uses TLS"},
    {"request_too_large", "the header or the body of a request is too large; --max-request-bytes limits the body"},
    {"header_list_too_large", "the headers of a request are far too large; send less metadata"},
    {"too_many_requests", "incomplete requests have used up their memory; look for clients that send slowly"},
    {"too_many_pings", "the client pings without an open call, or more often than --grpc-keepalive-min-time allows"},
    {"too_many_resets",
     "the client opened thousands of streams in a row that were malformed, or reset without a request"},
    {"too_many_control_frames", "the client floods the server with frames that carry no request"},
    {"idle_timeout", "the client sent no request for minutes; it can connect again"},
    {"header_timeout", "the header of a request did not arrive in time; check the client and the network"},
    {"body_timeout", "the body of a request stopped arriving; check the client and the network"},
    {"keepalive_timeout", "the client did not answer a ping within --grpc-keepalive-timeout"},
    {"answers_not_read", "the client did not read its answers, while other clients needed their memory"},
    {"write_timeout", "the client has stopped reading; check whether it hangs"},
    {"tcp_timeout", "the client's machine has stopped taking data; check the client and the network"},
});
static_assert(kGuardTexts.size() == std::to_underlying(Guard::kTcpTimeout) + 1U);

std::array<std::atomic<std::uint64_t>, kGuardTexts.size()> closed_by_guard;
std::atomic<std::uint64_t> slowed_by_guard;

}  // namespace

std::string_view name_of_guard(Guard guard) {
  return kGuardTexts[std::to_underlying(guard)].name;
}

std::string_view explanation_of(Guard guard) {
  return kGuardTexts[std::to_underlying(guard)].explanation;
}

void count_closed_connection(Guard guard) {
  ++closed_by_guard[std::to_underlying(guard)];
}

void count_slowed_connection() {
  ++slowed_by_guard;
}

std::vector<GuardCount> guard_counts() {
  std::vector<GuardCount> counts;
  counts.reserve(kGuardTexts.size());
  for (std::size_t i = 0; i < kGuardTexts.size(); ++i) counts.push_back({kGuardTexts[i].name, closed_by_guard[i]});
  return counts;
}

std::uint64_t slowed_connections() {
  return slowed_by_guard;
}

}  // namespace etcdpp::net
