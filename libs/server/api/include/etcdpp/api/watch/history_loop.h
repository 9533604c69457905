#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include <etcdpp/base/mailbox.h>
#include <etcdpp/mvcc/history_reader.h>
#include <etcdpp/mvcc/view.h>
#include <etcdpp/state/failure.h>

namespace etcdpp::server {

class HubHost;

/// A request of a watch hub for past revisions.
struct HistoryRequest {
  HubHost* hub;
  std::uint64_t ticket;
  std::int64_t from;
  std::size_t bytes;
};

/// Reads past revisions for watchers that are too far behind for the event log. Threads: ask() from any thread; step()
/// from the `watch` thread. Limit: each hub has one open request at a time.
///
/// A hub gives a revision with many events to a few watchers at a time, and asks for it again for the next ones. The loop
/// keeps the last such revision until nobody has asked for it for a second.
class HistoryLoop {
 public:
  HistoryLoop(const mvcc::Views& views, Failure& failure) : views_(views), failure_(failure) {}
  void ask(HistoryRequest request) { mailbox_.push_always(request); }
  /// Returns false if there was no request.
  bool step();
  void wait();
  void stop() { mailbox_.close(); }
  bool stopped() const { return mailbox_.closed(); }

 private:
  base::Result<mvcc::History> read(const HistoryRequest& request);

  const mvcc::Views& views_;
  Failure& failure_;
  base::Mailbox<HistoryRequest> mailbox_{1};
  std::vector<HistoryRequest> taken_;
  struct Kept {
    std::int64_t from;
    mvcc::History history;
    std::chrono::steady_clock::time_point until;
  };
  std::optional<Kept> kept_;
};

}  // namespace etcdpp::server
