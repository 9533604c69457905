#pragma once

#include <memory>

#include <etcdpp/base/worker.h>
#include <etcdpp/net/http1.h>

#include "context.h"

namespace etcdpp::transport {

/// Takes the databases that other members send: POST /raft/snapshot. The member stores them in the thread `snapshot`.
///
/// Limit: one at a time. A sender that sends nothing is given up after a minute, or after 2 s if another one wants to send.
class SnapshotReceiver {
 public:
  explicit SnapshotReceiver(std::shared_ptr<Context> context) : context_(std::move(context)), worker_("snapshot") {}

  /// The headers of the request have been checked.
  std::unique_ptr<net::HttpUpload> receive(net::HttpExchangePtr exchange, DatabaseForm form);
  /// Gives up the snapshot that is arriving. Threads: that of the transport.
  void stop();
  /// Waits until the member has let go of it. Threads: any other, after stop().
  void wait() { worker_.wait(); }

 private:
  class Arrival;
  class Upload;
  class Verdict;
  void store(const std::shared_ptr<Arrival>& arrival, raft::Message message);

  const std::shared_ptr<Context> context_;
  std::shared_ptr<Arrival> arriving_;
  bool stopped_ = false;
  base::Worker worker_;
};

}  // namespace etcdpp::transport
