#pragma once

#include <string>
#include <vector>

#include <etcdpp/net/http1.h>
#include <etcdpp/raft/types.h>

#include "end_of_process.h"
#include "prober.h"
#include "remote.h"
#include "stream_kind.h"
#include "stream_reader.h"
#include "stream_writer.h"

namespace etcdpp::transport {

/// Another member of the cluster: two streams from it, two streams to it, and requests for what has no stream.
class Peer {
 public:
  Peer(Context& context, raft::NodeId id, std::vector<std::string> urls);

  /// The peer has opened a stream.
  void attach(StreamKind kind, net::HttpExchangePtr exchange);
  /// The peer has sent a message as a request.
  void heard() {
    end_.heard();
    remote.link.heard();
  }

  /// The message leaves with flush(), or is dropped and reported.
  void send(raft::Message message);
  void flush();

  Remote remote;  // outlives what uses its link

 private:
  StreamWriter append_writer_;
  StreamWriter message_writer_;
  StreamReader append_reader_;
  StreamReader message_reader_;
  Prober prober_;
  EndOfProcess end_;
};

}  // namespace etcdpp::transport
