#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include <etcdpp/base/clock.h>

namespace etcdpp::net {

/// All limits for clients. If etcd has a limit, the default is the same. The limits that only etcdpp has are marked
/// with *. Sizes are in bytes.
struct Limits {
  // These limits concern messages and streams.
  std::size_t max_receive_message = 1572864 + 524288;   // --max-request-bytes + 512 KiB; above: RESOURCE_EXHAUSTED
  std::uint32_t max_concurrent_streams = 0xffffffffu;   // --max-concurrent-streams, per HTTP/2 connection
  std::size_t max_calls_per_connection = 100'000;       // * open calls; above: REFUSED_STREAM
  std::size_t max_calls_per_thread = 200'000;           // * the same for all connections of an I/O thread
  std::size_t max_header_list = 64 * 1024;              // * decoded request headers; above: RESOURCE_EXHAUSTED
  std::size_t receive_budget_per_connection = 4u << 20;  // * partly received messages; above: further messages wait
  std::size_t receive_budget_per_thread = 16u << 20;    // *
  // The memory of open calls: their headers, and a basic cost for each call. Above the limit, the answer is
  // REFUSED_STREAM, or status 503 for HTTP/1.1. A connection may always hold `least_held_requests`, whatever the others
  // hold.
  std::size_t least_held_requests = 64 * 1024;          // *
  std::size_t held_requests_per_connection = 16u << 20;  // *
  std::size_t held_requests_per_thread = 24u << 20;     // *
  // Answers of unary calls that are in memory until the client reads them. Above the limit, further calls of the client
  // wait.
  std::size_t unread_answers_per_connection = 4u << 20;  // *
  std::size_t unread_answers_per_thread = 16u << 20;    // *
  std::size_t unread_streams_per_thread = 12u << 20;    // * unread data of open streams; above: only one more answer per stream
  base::Duration unread_answer_patience = std::chrono::seconds(1);  // * at the limit, how long a client may read nothing
  std::uint32_t stream_window = 64 * 1024 - 1;          // HTTP/2 receive windows
  std::uint32_t connection_window = 1u << 20;
  std::size_t connection_send_buffer = 64 * 1024;       // * prepared bytes that wait for the socket, per connection

  // These limits concern time.
  base::Duration preface_timeout = std::chrono::seconds(120);  // for the first bytes, which tell the protocol
  base::Duration header_timeout = std::chrono::minutes(5);     // for an HTTP/1.1 header, as in etcd; HTTP/2: 10 s *
  base::Duration message_timeout = std::chrono::seconds(60);   // * from the header of a call or message to its end
  base::Duration stalled_message_timeout = std::chrono::seconds(1);  // * for the next 4 KB of a message, while others wait
  base::Duration idle_http1_timeout = std::chrono::minutes(5); // * between two requests on an HTTP/1.1 connection
  base::Duration write_timeout = std::chrono::seconds(60);     // * for a socket or client that accepts no data
  base::Duration keepalive_min_time = std::chrono::seconds(5); // --grpc-keepalive-min-time: between pings of a client
  base::Duration keepalive_interval = std::chrono::hours(2);   // --grpc-keepalive-interval: silence before a ping
  base::Duration keepalive_timeout = std::chrono::seconds(20); // --grpc-keepalive-timeout: for its answer
  bool keepalive_without_stream = false;                       // whether clients may send pings without an open stream
  bool keepalive_rules_with_tls = true;                        // if false, the pings of TLS clients only count as control frames

  // * Limits for floods. Events take tokens, which are refilled over time. If there are none left, the connection ends
  // with GOAWAY ENHANCE_YOUR_CALM.
  std::uint32_t reset_burst = 2000;      // streams in a row that are malformed, or reset at once without deadline or request
  std::uint32_t resets_per_second = 500;
  std::uint32_t control_burst = 2000;    // PING, SETTINGS, PRIORITY, empty DATA
  std::uint32_t control_per_second = 500;

  // * The limit for calls that end without an answer, because they are cancelled, refused or run into their deadline.
  // Above it, the connection is read more slowly. A call counts less the longer it has waited.
  std::uint32_t cancel_burst = 20'000;
  std::uint32_t cancels_per_second = 10'000;

  // These limits concern requests that are not gRPC calls. For the header over HTTP/2, see max_header_list.
  std::size_t max_http1_header = 64 * 1024;
  std::size_t max_http1_body = 1572864 + 524288;        // over HTTP/2, too

  // The limit for connections of a listener. With 0, all listeners of the process together accept as many connections
  // as the limit of open files allows, less 150 for the server itself. In etcd, each listener accepts that many.
  std::size_t max_connections = 0;

  // These limits concern the handshakes of a listener with TLS.
  base::Duration handshake_timeout = std::chrono::seconds(10);  // from the acceptance to the end, as in etcd
  std::size_t max_handshakes = 512;                             // * begun ones; above: further ones wait
  base::Duration handshake_patience = std::chrono::seconds(1);  // * at the limit, how long a client may let the server wait

  bool reuse_port = false;  // --socket-reuse-port: other processes of this user may listen on the same port (SO_REUSEPORT)
};

}  // namespace etcdpp::net
