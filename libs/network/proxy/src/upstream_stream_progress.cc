// The part of UpstreamStream that asks the member for its progress: for clients, and to know where quiet feeds can
// continue.
#include <algorithm>

#include "upstream_stream.h"

namespace etcdpp::proxy {
namespace {

constexpr base::Duration kBetweenProgressRequests = std::chrono::milliseconds(100);
constexpr base::Duration kProgressPatience = std::chrono::seconds(5);
/// A poll costs the member some work for each feed, so the interval grows with their number.
constexpr base::Duration kPollInterval = std::chrono::seconds(1);
constexpr base::Duration kPollIntervalPerFeed = std::chrono::microseconds(200);
/// No member has more answers than this in its queue.
constexpr std::uint64_t kMaxQueuedAnswers = 1024;

}  // namespace

void UpstreamStream::request_progress(Subscriber& subscriber) {
  progress_wanted_[&subscriber] = {progress_requests_, context_.thread.now() + kProgressPatience};
  if (!armed()) ask_for_progress();
}

void UpstreamStream::ask_for_progress() {
  std::erase_if(progress_wanted_, [this](const auto& one) { return one.second.given_up_at <= context_.thread.now(); });
  if (!progress_wanted_.empty() && progress_ != Progress::kUnknown) count_progress_request();
}

void UpstreamStream::send_progress_request() {
  etcdserverpb::WatchRequest request;
  request.mutable_progress_request();
  stream_->send(request.SerializeAsString());
}

void UpstreamStream::count_progress_request() {
  send_progress_request();
  ++progress_requests_;
  progress_settled_ = std::max(progress_settled_ + kMaxQueuedAnswers, progress_requests_) - kMaxQueuedAnswers;
  context_.thread.arm(*this, context_.thread.now() + kBetweenProgressRequests);
}

void UpstreamStream::on_first_answer(bool about_progress) {
  progress_ = about_progress ? Progress::kPremature : Progress::kExact;
  if (!armed()) ask_for_progress();
  poll_later();
}

void UpstreamStream::poll_later() {
  const auto feeds = static_cast<std::int64_t>(context_.stats.upstream_watchers);
  context_.thread.arm(poll_timer_, context_.thread.now() + kPollInterval + feeds * kPollIntervalPerFeed);
}

void UpstreamStream::poll() {
  if (progress_ != Progress::kExact) return;
  if (!armed() && !paused_ && !feeds_.empty() && pending_bytes() == 0) count_progress_request();
  poll_later();
}

void UpstreamStream::on_progress(const etcdserverpb::ResponseHeader& header) {
  const bool in_doubt = progress_ == Progress::kExact && !advance_feeds(header.revision());
  std::erase_if(progress_wanted_, [&](const auto& one) {
    return one.second.earlier_requests < progress_requests_ && one.first->on_progress(header);
  });
  Timer::cancel();
  ask_for_progress();
  if (in_doubt && !armed()) count_progress_request();
}

bool UpstreamStream::advance_feeds(std::int64_t revision) {
  // etcd may confirm a creation before it sends an older answer. That answer must not count for the new feed, whose
  // events from the past are still to come.
  for (const auto& [id, feed] : feeds_) {
    if (feed.created && feed.created_at < revision)
      progress_settled_ = std::max(progress_settled_, feed.earlier_requests);
  }
  ++progress_settled_;
  bool all = true;
  for (auto next = feeds_.begin(); next != feeds_.end();) {
    Feed& feed = (next++)->second;
    if (!feed.created) continue;
    if (progress_settled_ <= feed.earlier_requests) {
      all = all && feed.next_revision > revision;
      continue;
    }
    feed.next_revision = std::max(feed.next_revision, revision + 1);
    if (feed.start_revision <= revision) share(feed);
  }
  return all;
}

bool UpstreamStream::has_reached(const Watcher& watcher, std::int64_t revision) const {
  if (watcher.feed == nullptr) return false;
  if (progress_ == Progress::kPremature) return true;
  return std::max(watcher.next_revision, watcher.feed->next_revision) == revision + 1;
}

}  // namespace etcdpp::proxy
