#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/net/grpc_client.h>

#include "basics/send_queue.h"

namespace etcdpp::net {

class GrpcLink;

/// A call of a GrpcClient. It turns messages into bytes and back. First it waits in a list, and then a GrpcLink carries
/// it.
class OutgoingCall final : public GrpcClientCall, private Timer {
 public:
  using Waiting = std::list<OutgoingCall*>;

  OutgoingCall(IoThread& io, const GrpcClient::Options& options, Waiting& waiting, GrpcRequest request,
               GrpcClientHandler& handler);
  ~OutgoingCall() override;

  void send(std::string_view message) override;
  void end() override;
  std::size_t pending_bytes() const override { return out_.size(); }
  void pause_reading(bool paused) override;

  // The link calls the following functions. Those that say so may destroy the call.

  const GrpcRequest& request() const { return request_; }
  void attach(GrpcLink& link, std::int32_t stream_id);
  /// Takes the next bytes to send.
  std::size_t take(char* out, std::size_t room);
  bool sent_all() const { return ended_ && out_.empty(); }
  void on_header(std::string_view name, std::string_view value);
  /// May destroy.
  void on_data(std::string_view bytes);
  /// May destroy.
  void on_writable() { handler_.on_writable(); }
  /// The server has ended the stream. May destroy.
  void on_remote_end();
  /// Leaves the link, and tells the handler. May destroy.
  void finish(const Status& status);

 private:
  void on_timer() override;
  void leave();
  /// Reads the prefix of a message. The result says what is wrong with it.
  Status begin_message();

  IoThread& io_;
  const std::size_t max_message_;
  const GrpcRequest request_;
  GrpcClientHandler& handler_;
  Waiting* waiting_;  // null when it has left the list
  Waiting::iterator place_;
  GrpcLink* link_ = nullptr;
  std::int32_t stream_id_ = 0;
  bool* destroyed_ = nullptr;  // during on_data(); the destructor sets it

  SendQueue out_;
  bool ended_ = false;

  std::string in_;                           // the prefix of a message, and then the message
  std::optional<std::size_t> message_size_;  // empty during the prefix
  std::size_t window_owed_ = 0;
  bool paused_ = false;
  unsigned http_status_ = 0;
  std::optional<StatusCode> code_;
  std::string status_message_;
};

}  // namespace etcdpp::net
