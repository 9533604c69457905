#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <etcdpp/base/logger.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/limits.h>
#include <etcdpp/net/listener.h>

#include "incoming_handshakes.h"
#include "tls/failure_log.h"

namespace etcdpp::net {

/// What a listener shares with its connections in all I/O threads.
struct ListenerCore {
  ListenerCore(IoThreads& io_threads, Protocols p, const Limits& l, base::Logger& log)
      : threads(io_threads), protocols(p), limits(l), logger(log) {}

  // The following members do not change after open().
  IoThreads& threads;
  const Protocols protocols;
  const Limits limits;
  base::Logger& logger;
  std::string address;
  std::uint16_t port = 0;
  bool unix_socket = false;
  std::size_t max_connections = 0;
  std::size_t max_of_process = 0;  // 0 means no limit
  ListenerSecurity security;
  std::vector<std::string> early_requests;  // how the requests begin that are served while `holding`; set before the start
  /// One for each I/O thread, which alone uses it. Empty without TLS.
  std::vector<std::unique_ptr<IncomingHandshakes>> handshakes;

  // The following members can be used from any thread.
  /// The number of connections of all listeners. They share the file descriptors of the process.
  static inline std::atomic<std::size_t> connections_of_process = 0;
  std::atomic<std::uint64_t> accepted = 0;
  std::atomic<std::uint64_t> open_connections = 0;
  std::atomic<std::uint64_t> received_bytes = 0;
  std::atomic<std::uint64_t> sent_bytes = 0;
  std::atomic<bool> holding = false;  // between Listener::start_for() and start()
  std::atomic<bool> draining = false;
  std::atomic<bool> accept_waits = false;  // the listener accepts nothing until a connection ends
  std::function<void()> resume_accept;     // set before the start; can be called from any thread
  FailureLog guard_log;                    // limits the lines about closed and slowed connections

  std::mutex mutex;  // guards no member; it is only needed to wait for connections_gone
  std::condition_variable connections_gone;

  bool full() const { return open_connections.load() >= max_connections; }
  bool process_full() const { return max_of_process != 0 && connections_of_process.load() >= max_of_process; }
  void connection_opened() {
    connections_of_process.fetch_add(1);
    open_connections.fetch_add(1);
    accepted.fetch_add(1, std::memory_order_relaxed);
  }
  void connection_closed() {
    connections_of_process.fetch_sub(1);
    if (open_connections.fetch_sub(1) == 1) {
      std::lock_guard lock(mutex);
      connections_gone.notify_all();
    }
    if (accept_waits.exchange(false)) resume_accept();
  }
};

}  // namespace etcdpp::net
