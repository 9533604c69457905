#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <etcdpp/net/relay.h>

#include "dial/dial.h"
#include "loop/session.h"
#include "loop/thread_state.h"

namespace etcdpp::net {

/// A connection whose bytes are passed on to another server, and back. See RelayTargets.
///
/// When the client has ended its half, the server is told so, and may still answer. When the server has ended, the
/// connection ends after the client has got everything. Ownership: it must live until the end of the thread's turn.
class RelaySession final : public Session, private FdHandler {
 public:
  RelaySession(SessionHost& host, ThreadState& thread, RelayTargets& targets);
  ~RelaySession() override { disconnect(); }

  void on_read(std::string_view bytes) override;
  void on_eof() override;
  void fill(OutBuffer& out) override;
  bool wants_read() const override { return !ended_ && to_server_.empty(); }
  std::size_t unread_bytes() const override { return to_client_.size(); }
  void give_up() override { abort(CancelReason::kDisconnected); }
  bool over() const override { return ended_ && to_client_.empty(); }
  void drain() override {}
  void abort(CancelReason reason) override;
  std::optional<base::Instant> check_time(base::Instant) override { return std::nullopt; }

 private:
  void connect();
  void on_ready(std::uint32_t events) override;
  void write_to_server();
  void update_interest();
  void disconnect();

  SessionHost& host_;
  ThreadState& thread_;
  RelayTargets& targets_;
  std::vector<std::string> failed_;
  Dial* dial_ = nullptr;
  std::unique_ptr<ByteStream> server_;
  std::uint32_t interest_ = 0;  // with 0, epoll does not know the socket
  std::string to_server_;
  std::string to_client_;
  bool client_ended_ = false;
  bool ended_ = false;
};

}  // namespace etcdpp::net
