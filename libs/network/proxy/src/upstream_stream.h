#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <unordered_set>

#include <etcdpp/net/grpc_client.h>
#include <etcdpp/proxy/proxy.h>

#include "watcher.h"
#include "whole_revisions.h"

namespace etcdpp::proxy {

/// A feed is one watcher that the proxy has created on the member. It serves one or more client watchers with the same
/// subject, which means the same key range and filters.
struct Feed {
  std::int64_t id = 0;
  std::string subject{};
  std::int64_t start_revision = 0;
  std::unordered_set<Watcher*> watchers{};
  bool created = false;
  /// The member's revision when it accepted the feed.
  std::int64_t created_at = 0;
  /// All events from this revision on are still to come.
  std::int64_t next_revision = 0;
  /// The number of progress requests sent before this feed was created. Their responses do not cover it.
  std::uint64_t earlier_requests = 0;
  /// The id of a feed with a future start revision that this one replaces, or 0.
  std::int64_t replaces = 0;
  WholeRevisions fragments{};
};

/// The settings and statistics that all upstream streams share.
struct UpstreamStreamContext {
  using Open = std::function<std::unique_ptr<net::GrpcClientCall>(const net::HttpHeaders&, net::GrpcClientHandler&)>;

  net::IoThread& thread;
  const KeyNamespace& keys;
  /// A larger request of a client is refused.
  std::size_t max_request_bytes;
  /// The size from which a response is divided for a watcher that allows it.
  std::size_t fragment_bytes;
  /// Whether members are asked to divide large responses. That saves memory here, but costs etcd time.
  bool asks_for_fragments;
  /// Opens a Watch stream to a member.
  Open open;
  SharingStats stats{};
};

/// One Watch stream to a member. A shared upstream stream serves all clients without a token, and a private one serves
/// one client.
///
/// - Each new watcher first gets its own feed, so the member checks every request against the current permissions.
/// - A feed is merged into another one with the same subject, if that one is up to date and has passed no revision that
///   the first still has to deliver. Each watcher knows its next revision, so none gets an event twice.
/// - When the stream breaks, each watcher resumes at its next revision. Periodic progress requests keep that revision
///   recent, so that a watcher of rarely changed keys does not resume at a compacted revision.
/// - A shared stream is never paused. The watchers of a slow client are detached, and resume later. A private stream is
///   paused instead, because resuming would need a new permission check, and the token may have expired by then.
/// - A member ignores progress requests while any watcher of the stream has a future start revision. Such a feed is
///   therefore replaced by one that starts at the current revision.
class UpstreamStream final : private net::GrpcClientHandler, private net::Timer {
 public:
  enum class Kind { kShared, kPrivate };

  UpstreamStream(UpstreamStreamContext& context, net::HttpHeaders authority, Kind kind)
      : context_(context), authority_(std::move(authority)), kind_(kind) {}
  ~UpstreamStream() override { context_.stats.upstream_watchers -= feeds_.size(); }

  /// Asks the member for a new watcher, or lets a detached one continue.
  void attach(Watcher& watcher);
  /// Call this before a watcher is destroyed, or attached to another upstream stream.
  void remove(Watcher& watcher);
  /// Call this when a client is no longer congested.
  void resume();
  /// An empty upstream stream for a client that leaves this one.
  std::shared_ptr<UpstreamStream> make_private() const;
  /// Asks the member for its progress, and gives the answer to Subscriber::on_progress(). The answer to a request that
  /// was sent before this call does not count.
  void request_progress(Subscriber& subscriber);
  /// Call this before a subscriber is destroyed.
  void forget(Subscriber& subscriber) { progress_wanted_.erase(&subscriber); }
  /// During on_progress(): whether the watcher has got all events up to this revision, and no later one.
  bool has_reached(const Watcher& watcher, std::int64_t revision) const;

  bool is_shared() const { return kind_ == Kind::kShared; }
  UpstreamStreamContext& context() const { return context_; }
  /// The newest header that the member has sent.
  const etcdserverpb::ResponseHeader& header() const { return header_; }
  /// The bytes of requests that the member has not taken.
  std::size_t pending_bytes() const { return stream_ ? stream_->pending_bytes() : 0; }

 private:
  struct PendingProgress {
    std::uint64_t earlier_requests;
    base::Instant given_up_at;
  };
  /// Whether the member's progress responses can be trusted. Older versions of etcd respond at once, even while events
  /// are pending. To detect them, a new stream requests progress before it has a watcher; newer versions stay silent.
  enum class Progress { kUnknown, kExact, kPremature };
  struct PollTimer final : net::Timer {
    explicit PollTimer(UpstreamStream& owner) : upstream_stream(owner) {}
    void on_timer() override { upstream_stream.poll(); }
    UpstreamStream& upstream_stream;
  };

  Feed& add_feed(const std::string& subject, std::int64_t start_revision);
  void send_creation(Feed& feed);
  void drop(Feed& feed);
  void detach(Watcher& watcher);
  /// Merges a feed that is up to date into the shared one of its subject, or makes it that one.
  void share(Feed& feed);
  void merge(Feed& from, Feed& into);

  void on_answer(std::string message) override;
  void process(std::string message);
  void on_created(const etcdserverpb::WatchResponse& response);
  void on_refused(Feed& feed, const etcdserverpb::WatchResponse& response);
  void on_events(Feed& feed, etcdserverpb::WatchResponse& response);
  void on_notice(Feed& feed, const etcdserverpb::WatchResponse& response);
  void on_cancelled(Feed& feed, const etcdserverpb::WatchResponse& response);
  void on_end(const net::Status& status) override;
  void on_timer() override;

  // These are in upstream_stream_progress.cc.
  void ask_for_progress();
  void send_progress_request();
  /// Sends a request whose answer is awaited.
  void count_progress_request();
  void on_first_answer(bool about_progress);
  void poll_later();
  void poll();
  void on_progress(const etcdserverpb::ResponseHeader& header);
  /// Returns false if a feed stays behind, because the answer may be older than it.
  bool advance_feeds(std::int64_t revision);

  UpstreamStreamContext& context_;
  const net::HttpHeaders authority_;
  const Kind kind_;
  std::unique_ptr<net::GrpcClientCall> stream_;  // null before the first feed, and for a while after a failure
  bool broken_ = false;                          // the timer opens the stream again
  etcdserverpb::ResponseHeader header_;
  bool paused_ = false;
  std::deque<std::string> unread_;  // messages that arrived after the stream was paused

  std::int64_t last_id_ = 0;
  std::map<std::int64_t, Feed> feeds_;
  std::deque<std::int64_t> unanswered_;            // creations, in the order in which the member answers
  std::unordered_map<std::string, Feed*> shared_;  // by subject
  std::int64_t resuming_ = 0;                      // the feed that the last detached watcher has got

  Progress progress_ = Progress::kUnknown;
  PollTimer poll_timer_{*this};
  // A member may drop a request for progress, and an answer does not say to which request it belongs.
  std::unordered_map<Subscriber*, PendingProgress> progress_wanted_;
  std::uint64_t progress_requests_ = 0;
  std::uint64_t progress_settled_ = 0;  // the next answer belongs to a later request than this one
};

}  // namespace etcdpp::proxy
