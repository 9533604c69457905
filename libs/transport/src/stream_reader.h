#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <variant>

#include <etcdpp/net/http_client.h>
#include <etcdpp/net/timer_wheel.h>

#include "append_stream.h"
#include "message_stream.h"
#include "peer_link.h"
#include "stream_kind.h"

namespace etcdpp::transport {

/// Opens a stream at a peer, gives its messages to this member, and opens it again when it ends: at most ten times a second.
class StreamReader final : private net::HttpClientHandler, private net::Timer {
 public:
  StreamReader(PeerLink& link, StreamKind kind);

  /// Whether the peer has answered with a stream, which has not ended.
  bool reading() const { return decoder_.index() != 0; }

 private:
  void on_timer() override { open(); }
  void on_head(unsigned status, const net::HttpHeaders& headers) override;
  void on_body(std::string_view bytes) override;
  void on_end() override;
  void on_failed(const std::string& why) override;

  void open();
  void open_later();
  void read(std::string_view bytes);

  PeerLink& link_;
  const StreamKind kind_;
  std::unique_ptr<net::HttpClientCall> call_;
  std::string url_;             // of the call
  base::Instant opened_at_{};
  unsigned refusal_ = 0;        // the status of an answer that is no stream
  std::string refusal_text_;
  bool of_cluster_ = false;     // whether a member has sent that answer
  bool of_member_ = false;      // the same for a member of any cluster
  std::variant<std::monostate, AppendStreamDecoder, MessageStreamDecoder> decoder_;
  std::vector<raft::Message> messages_;
};

}  // namespace etcdpp::transport
