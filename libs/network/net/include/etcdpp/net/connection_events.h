#pragma once

#include <cstdint>
#include <functional>

namespace etcdpp::net {

class IoThread;

/// Callbacks for the accepted connections of an I/O thread, for a server that keeps something for each of them. Get the
/// object with IoThread::local(), and set them before the listeners start. They run in that thread, and get the
/// GrpcCall::connection_id().
struct ConnectionEvents {
  explicit ConnectionEvents(IoThread& /*thread*/) {}

  std::function<void(std::uint64_t id)> on_opened = [](std::uint64_t) {};
  /// The calls of the connection have been cancelled, but handlers may still hold them.
  std::function<void(std::uint64_t id)> on_closed = [](std::uint64_t) {};
};

}  // namespace etcdpp::net
