#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include <etcdpp/net/grpc_client.h>

#include "dial/dial.h"
#include "http1/server_url.h"

struct nghttp2_session;

namespace etcdpp::net {

class OutgoingCall;
class OutgoingHandshake;

/// An HTTP/2 connection of a GrpcClient to one server, from the dial to its end.
///
/// Servers end a connection on which streams are reset too quickly, and all its calls with it. So the resets of
/// abandoned calls are spread over time.
///
/// Threads: the I/O thread. Ownership: it destroys itself after close().
class GrpcLink final : public FdHandler, private Timer {
 public:
  class Owner {
   public:
    /// The link has been made, or has room for calls again.
    virtual void on_room(GrpcLink& link) = 0;
    /// `why` is empty for an orderly end.
    virtual void on_closed(GrpcLink& link, const std::string& why) = 0;

   protected:
    ~Owner() = default;
  };

  /// It does not call the owner before it returns.
  GrpcLink(IoThread& io, Owner& owner, const std::string& url, const GrpcClient::Options& options);
  ~GrpcLink() override;

  const std::string& url() const { return url_; }
  bool connecting() const { return !ready_; }
  bool has_room() const;
  void open(OutgoingCall& call);
  /// Takes no more calls, and closes when the last one has ended.
  void drain();
  /// Ends all calls with UNAVAILABLE.
  void close(const std::string& why);

  // A call uses the following functions.

  /// The call has something to send.
  void resume(std::int32_t stream_id);
  /// Opens the window of the call by this many bytes.
  void consume(std::int32_t stream_id, std::size_t bytes);
  /// The call is not used any more. Its stream is reset, unless it has ended.
  void abandon(std::int32_t stream_id);

 private:
  struct Callbacks;

  void on_connected(std::unique_ptr<ByteStream> stream, const std::string& why);
  void begin_session(std::unique_ptr<ByteStream> stream);
  void on_ready(std::uint32_t events) override;
  void on_timer() override;
  void read_some();
  void flush_soon();
  void flush();
  void reset_abandoned();
  /// Returns false if the connection is broken.
  bool write_some();
  void watch_time();
  OutgoingCall* find(std::int32_t stream_id) const;
  void on_stream_closed(std::int32_t stream_id, std::uint32_t error);

  IoThread& io_;
  Owner& owner_;
  const std::string url_;
  const GrpcClient::Options& options_;
  ServerUrl server_;
  std::shared_ptr<GrpcLink*> self_;  // tasks refer to it weakly; null after close()
  std::string failure_;              // what the timer reports while the link is being made
  Dial* dial_ = nullptr;
  OutgoingHandshake* handshake_ = nullptr;
  std::unique_ptr<ByteStream> stream_;
  nghttp2_session* session_ = nullptr;

  std::unordered_map<std::int32_t, OutgoingCall*> calls_;
  std::set<std::int32_t> abandoned_;    // streams that wait for their reset
  base::Instant resets_paid_until_{};   // each reset moves it on
  std::vector<std::int32_t> writable_;  // calls that are told so after the present write
  std::string out_;
  base::Instant read_at_{};
  std::optional<base::Instant> pinged_at_;
  bool ready_ = false;  // the server's settings have come
  bool draining_ = false;
  bool flush_posted_ = false;
  bool awaits_socket_ = false;
};

}  // namespace etcdpp::net
