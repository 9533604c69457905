#include "upstream_stream.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace etcdpp::proxy {
namespace {

namespace pb = etcdserverpb;

constexpr std::int64_t kAllWatchers = -1;
constexpr base::Duration kBeforeReopening = std::chrono::milliseconds(200);

/// The set changes while its watchers are told something.
std::vector<Watcher*> watchers_of(const Feed& feed) {
  return {feed.watchers.begin(), feed.watchers.end()};
}

}  // namespace

std::shared_ptr<UpstreamStream> UpstreamStream::make_private() const {
  auto upstream_stream = std::make_shared<UpstreamStream>(context_, authority_, Kind::kPrivate);
  upstream_stream->header_ = header_;
  return upstream_stream;
}

// Feeds.

void UpstreamStream::attach(Watcher& watcher) {
  Feed* feed = nullptr;
  if (!watcher.created) {
    feed = &add_feed(watcher.subject, watcher.start_revision);
  } else {
    const auto last = feeds_.find(resuming_);
    const bool fits = last != feeds_.end() && !last->second.created && last->second.subject == watcher.subject &&
                      last->second.start_revision == watcher.next_revision;
    feed = fits ? &last->second : &add_feed(watcher.subject, watcher.next_revision);
    resuming_ = feed->id;
  }
  watcher.feed = feed;
  feed->watchers.insert(&watcher);
}

void UpstreamStream::remove(Watcher& watcher) {
  Feed* const feed = std::exchange(watcher.feed, nullptr);
  if (feed == nullptr) return;
  watcher.next_revision = std::max(watcher.next_revision, feed->next_revision);
  feed->watchers.erase(&watcher);
  // A feed whose creation is under way is dropped when the answer comes.
  if (feed->watchers.empty() && (feed->created || broken_)) drop(*feed);
}

void UpstreamStream::detach(Watcher& watcher) {
  watcher.next_revision = std::max(watcher.next_revision, watcher.feed->next_revision);
  std::exchange(watcher.feed, nullptr)->watchers.erase(&watcher);
  watcher.subscriber.on_detached(watcher);
}

Feed& UpstreamStream::add_feed(const std::string& subject, std::int64_t start_revision) {
  const std::int64_t id = ++last_id_;
  Feed& feed = feeds_[id] = {.id = id, .subject = subject, .start_revision = start_revision};
  ++context_.stats.upstream_watchers;
  if (!broken_) send_creation(feed);
  return feed;
}

void UpstreamStream::send_creation(Feed& feed) {
  if (!stream_) {
    stream_ = context_.open(authority_, *this);
    stream_->pause_reading(paused_);
    send_progress_request();  // see Progress
  }
  pb::WatchRequest request;
  pb::WatchCreateRequest& creation = *request.mutable_create_request();
  (void)creation.ParseFromString(feed.subject);
  creation.set_start_revision(feed.start_revision);
  creation.set_watch_id(feed.id);
  creation.set_fragment(context_.asks_for_fragments);
  // These notices also come when polls get no answer, or a worthless one.
  creation.set_progress_notify(true);
  stream_->send(request.SerializeAsString());
  unanswered_.push_back(feed.id);
  feed.earlier_requests = progress_requests_;
}

void UpstreamStream::drop(Feed& feed) {
  if (feed.created) {
    pb::WatchRequest request;
    request.mutable_cancel_request()->set_watch_id(feed.id);
    stream_->send(request.SerializeAsString());
  }
  if (const auto found = shared_.find(feed.subject); found != shared_.end() && found->second == &feed) {
    shared_.erase(found);
  }
  --context_.stats.upstream_watchers;
  feeds_.erase(feeds_.find(feed.id));
}

void UpstreamStream::share(Feed& feed) {
  if (feed.watchers.empty()) return drop(feed);
  Feed& shared = *shared_.try_emplace(feed.subject, &feed).first->second;
  if (&shared != &feed && shared.next_revision <= feed.next_revision) merge(feed, shared);
}

void UpstreamStream::merge(Feed& from, Feed& into) {
  for (Watcher* watcher : from.watchers) {
    watcher->next_revision = std::max(watcher->next_revision, from.next_revision);
    watcher->feed = &into;
  }
  into.watchers.merge(from.watchers);
  drop(from);
}

// Answers.

void UpstreamStream::on_answer(std::string message) {
  if (paused_) return unread_.push_back(std::move(message));
  process(std::move(message));
}

void UpstreamStream::resume() {
  if (!std::exchange(paused_, false)) return;
  while (!paused_ && !unread_.empty()) {
    std::string message = std::move(unread_.front());
    unread_.pop_front();
    process(std::move(message));
  }
  if (!paused_ && stream_) stream_->pause_reading(false);
}

void UpstreamStream::process(std::string message) {
  pb::WatchResponse response;
  if (!response.ParseFromString(std::exchange(message, {}))) {
    return on_end({net::StatusCode::kInternal, "the member's answer is malformed"});
  }
  if (response.header().revision() >= header_.revision()) header_ = response.header();
  const bool about_progress = !response.created() && response.watch_id() == kAllWatchers;
  if (progress_ == Progress::kUnknown) {
    on_first_answer(about_progress);
    if (about_progress) return;
  }
  if (about_progress) return on_progress(response.header());
  if (response.created()) return on_created(response);
  const auto found = feeds_.find(response.watch_id());
  if (found == feeds_.end() || !found->second.created) return;
  if (response.canceled()) return on_cancelled(found->second, response);
  if (response.events().empty()) return on_notice(found->second, response);
  found->second.fragments.regroup(response);
  if (!response.events().empty()) on_events(found->second, response);
}

void UpstreamStream::on_created(const pb::WatchResponse& response) {
  if (unanswered_.empty() || (!response.canceled() && response.watch_id() != unanswered_.front())) {
    return on_end({net::StatusCode::kInternal, "the member has created a watcher that the proxy has not asked for"});
  }
  Feed& feed = feeds_.at(unanswered_.front());
  unanswered_.pop_front();
  if (response.canceled()) return on_refused(feed, response);

  const std::int64_t now = response.header().revision();
  feed.created_at = now;
  feed.next_revision = feed.start_revision == 0 ? now + 1 : feed.start_revision;
  for (Watcher* watcher : watchers_of(feed)) {
    if (std::exchange(watcher->created, true)) continue;
    watcher->next_revision = feed.next_revision;
    watcher->subscriber.on_created(*watcher, response);
  }
  feed.created = true;

  if (const auto future = feeds_.find(std::exchange(feed.replaces, 0)); future != feeds_.end()) {
    // If it cannot be merged, the member has reached its start by now.
    if (feed.next_revision <= future->second.next_revision) merge(future->second, feed);
  }
  if (feed.start_revision == 0 || feed.watchers.empty()) return share(feed);
  // A feed that begins in the past is shared when it has caught up. It may also turn out to be compacted.
  if (feed.start_revision <= now) return;
  const auto shared = shared_.find(feed.subject);
  if (shared != shared_.end() && shared->second->next_revision <= feed.next_revision) {
    return merge(feed, *shared->second);
  }
  add_feed(feed.subject, 0).replaces = feed.id;
}

void UpstreamStream::on_refused(Feed& feed, const pb::WatchResponse& response) {
  for (Watcher* watcher : watchers_of(feed)) {
    watcher->feed = nullptr;
    if (!watcher->created) {
      watcher->subscriber.on_created(*watcher, response);
    } else {
      // The token has expired, for example. With this status, clients open a new stream and continue.
      watcher->subscriber.fail({net::StatusCode::kUnavailable, "a watcher cannot go on: " + response.cancel_reason()});
    }
  }
  drop(feed);
}

void UpstreamStream::on_events(Feed& feed, pb::WatchResponse& response) {
  const EventBatch batch(response, context_.keys);
  progress_settled_ = std::max(progress_settled_, feed.earlier_requests);
  // This is decided first, so that a client with many watchers of this feed does not crowd itself.
  for (Watcher* watcher : watchers_of(feed)) {
    const std::size_t first = batch.first_from(watcher->next_revision);
    if (first == batch.size() || !is_shared() || !watcher->subscriber.congested()) continue;
    watcher->next_revision = batch.revision(first);
    detach(*watcher);
  }
  std::size_t delivered = 0;
  for (Watcher* watcher : feed.watchers) {
    const std::size_t first = batch.first_from(watcher->next_revision);
    if (first == batch.size()) continue;
    watcher->next_revision = batch.last_revision() + 1;
    watcher->subscriber.on_events(*watcher, response.header(), batch, first);
    delivered += batch.size() - first;
  }
  if (!is_shared() && delivered > 0 && (*feed.watchers.begin())->subscriber.congested()) {
    paused_ = true;
    stream_->pause_reading(true);
  }
  context_.stats.saved_events += delivered - std::min(delivered, batch.size());
  feed.next_revision = std::max(feed.next_revision, batch.last_revision() + 1);
  if (feed.watchers.empty() || batch.last_revision() >= response.header().revision()) share(feed);
}

void UpstreamStream::on_notice(Feed& feed, const pb::WatchResponse& response) {
  const std::int64_t revision = response.header().revision();
  feed.next_revision = std::max(feed.next_revision, revision + 1);
  for (const Watcher* watcher : feed.watchers) {
    const bool begun = watcher->start_revision <= revision && watcher->next_revision <= revision + 1;
    if (begun && watcher->progress_notify && !watcher->subscriber.congested()) {
      watcher->subscriber.on_notice(*watcher, response);
    }
  }
  share(feed);
}

void UpstreamStream::on_cancelled(Feed& feed, const pb::WatchResponse& response) {
  const std::int64_t compacted = response.compact_revision();
  for (Watcher* watcher : watchers_of(feed)) {
    // A watcher may need nothing of what is compacted: it has joined later, or the feed is known to be further.
    if (compacted > feed.start_revision && std::max(watcher->next_revision, feed.next_revision) >= compacted) {
      detach(*watcher);
    } else {
      watcher->feed = nullptr;
      watcher->subscriber.on_ended(*watcher, response);
    }
  }
  drop(feed);  // etcd keeps a compacted watcher until it is cancelled
}

// The end of the stream.

void UpstreamStream::on_end(const net::Status& status) {
  stream_.reset();
  broken_ = true;
  unread_.clear();
  progress_ = Progress::kUnknown;
  unanswered_.clear();
  shared_.clear();
  progress_settled_ = progress_requests_;
  context_.thread.arm(*this, context_.thread.now() + kBeforeReopening);

  // A client that demands a leader wants to know when there is none, or no member at all.
  const bool demands_leader =
      std::ranges::count(authority_, std::pair<std::string, std::string>("hasleader", "true")) != 0;
  const bool nobody = status.message == "etcdserver: no leader" || status.message == net::GrpcClient::kNotSent;
  const bool passing = status.code == net::StatusCode::kUnavailable || status.code == net::StatusCode::kCancelled;
  const bool goes_on = passing && !(demands_leader && nobody);
  // A message was too large, for example, and nothing says whose it was.
  const bool evicts = is_shared() && status.code == net::StatusCode::kResourceExhausted;

  const std::map<std::int64_t, Feed> old = std::exchange(feeds_, {});
  context_.stats.upstream_watchers -= old.size();
  for (const auto& [id, feed] : old) {
    for (Watcher* watcher : feed.watchers) {
      watcher->feed = nullptr;
      watcher->next_revision = std::max(watcher->next_revision, feed.next_revision);
      if (goes_on) {
        attach(*watcher);
      } else if (evicts) {
        watcher->subscriber.on_evicted();
      } else {
        watcher->subscriber.fail(status.ok() ? net::Status{net::StatusCode::kUnavailable, "the member has left"}
                                             : status);
      }
    }
  }
}

void UpstreamStream::on_timer() {
  if (std::exchange(broken_, false)) {
    for (auto& [id, feed] : feeds_) send_creation(feed);
  }
  ask_for_progress();
}

}  // namespace etcdpp::proxy
