#pragma once

#include <memory>
#include <string>

#include <etcdpp/net/io_thread.h>

#include "basics/byte_stream.h"
#include "listener_core.h"
#include "loop/session.h"
#include "loop/thread_state.h"

namespace etcdpp::net {

/// An accepted connection: its socket, and its session as soon as the first bytes have shown the protocol. It reads
/// into a buffer of the thread, so an idle connection has no buffer. It writes once per turn.
///
/// A connection ends at once if the peer is gone. If the session is over, it ends after everything has been written,
/// and then waits briefly, because a reset could destroy the last bytes.
class Connection final : public FdHandler, public SessionHost, private Timer {
 public:
  Connection(std::shared_ptr<ListenerCore> core, ThreadState& thread, std::unique_ptr<ByteStream> stream, std::string peer,
             std::shared_ptr<const TlsPeer> tls_peer = nullptr);
  ~Connection() override;

  void on_ready(std::uint32_t events) override;
  /// See ThreadState::read_soon().
  void read_unread();
  /// Collects and writes the data of the session. Call this in the write phase.
  void flush();
  /// Updates the events for epoll. Call this after any change that affects them.
  void update_interest();
  /// Serves a connection that has waited for Listener::start().
  void release();
  void drain();
  /// Tells the peer if possible, and closes the connection.
  void shut_down();
  /// Closes the connection at once.
  void shut_down_hard() { close(CancelReason::kShutdown); }

  /// Closes the connection if the client has read almost nothing since the last call, although much data waits for it.
  /// This is called while the thread has no memory left for unread answers.
  void give_up_if_unread();

  const ListenerCore* core() const { return core_.get(); }

  std::size_t place = 0;  // the position in ThreadState's list of connections

 private:
  enum class Phase { kOpen, kLingering, kClosed };

  void mark_dirty() override;
  void check_at(base::Instant due) override;
  base::Instant now() const override { return thread_.io().now(); }
  std::string_view peer() const override { return peer_; }
  std::shared_ptr<const TlsPeer> tls_peer() const override { return tls_peer_; }
  void report_closing(Guard guard) override;
  void report_slowing() override;
  void on_timer() override;

  void read_some();
  void take(std::string_view bytes);
  /// Takes the first bytes while the listener serves only its early request. Any other connection is held.
  void take_early(std::string_view bytes);
  /// Finds out the protocol from the first bytes. Returns false if there are not enough.
  bool choose_session(std::string_view bytes);
  /// Returns false if the socket accepts no more for now (the rest is kept), or if it is broken (then it is closed).
  bool write_out(std::string_view bytes);
  /// Writes the large pieces of the session, at most `most` bytes, without copying them. Returns the number of bytes that the
  /// socket has accepted.
  std::size_t write_pieces(std::size_t most);
  /// The number of bytes that wait for the socket, here or in the stream.
  std::size_t unsent() const { return unsent_.size() - unsent_offset_ + stream_->unsent(); }
  /// Gives the client write_timeout from now to take some of them.
  void await_socket();
  void linger();
  void close(CancelReason reason);
  void close(Guard guard);

  const std::shared_ptr<ListenerCore> core_;
  ThreadState& thread_;
  const std::unique_ptr<ByteStream> stream_;
  const std::string peer_;
  const std::shared_ptr<const TlsPeer> tls_peer_;
  HeldShare unsent_records_;  // of TLS
  std::unique_ptr<Session> session_;
  std::string first_bytes_;   // only until the protocol is known
  std::string unsent_;        // the data that the socket has not accepted
  std::size_t unsent_offset_ = 0;
  base::Instant opened_at_;
  base::Instant write_progress_at_{};
  std::size_t progress_ = 0;          // the number of bytes sent since then
  std::size_t progress_in_look_ = 0;  // the same, since the last give_up_if_unread()
  bool socket_is_slow_ = true;        // it has not accepted everything; a new socket counts as slow
  base::Instant linger_until_{};
  std::size_t linger_bytes_ = 0;
  std::uint32_t interest_ = 0;
  Phase phase_ = Phase::kOpen;
  bool held_ = false;
  bool dirty_ = false;
  bool read_ended_ = false;
  bool reads_soon_ = false;
  bool closing_reported_ = false;
  bool slowing_reported_ = false;
};

}  // namespace etcdpp::net
