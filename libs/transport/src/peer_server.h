#pragma once

#include <memory>
#include <utility>

#include <etcdpp/net/http1.h>

#include "context.h"
#include "directory.h"
#include "snapshot_receiver.h"

namespace etcdpp::transport {

/// Answers the requests of other members, with the checks, statuses and texts of etcd in their order.
class PeerServer {
 public:
  PeerServer(Context& context, Directory& directory, SnapshotReceiver& snapshots) : context_(context), directory_(directory), snapshots_(snapshots) {}
  /// `http` must not answer any more when this object is destroyed.
  void serve(net::HttpServer& http);

 private:
  /// Answers a request with a wrong method, from another cluster or of another version. Returns whether it did.
  bool refuse(net::HttpExchange& exchange, std::string_view method, const net::HttpHeaders& identity);
  void log_refusal(const net::HttpRequest& request, std::string_view refusal);
  /// A member that knows us, and that we do not know, says how to reach it.
  void note_sender(const net::HttpRequest& request);

  void take_message(net::HttpExchangePtr exchange);
  /// Returns null if the request was refused.
  std::unique_ptr<net::HttpUpload> take_database(net::HttpExchangePtr exchange);
  void open_stream(net::HttpExchangePtr exchange);

  Context& context_;
  Directory& directory_;
  SnapshotReceiver& snapshots_;
  base::Instant next_word_of_old_etcd_ = base::Instant::min();
};

}  // namespace etcdpp::transport
