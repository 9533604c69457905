#include "client_stream.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "upstream.h"

namespace etcdpp::proxy {
namespace {

namespace pb = etcdserverpb;

constexpr std::int64_t kNoWatcher = -1;
/// Every member accepts a request of this size. A larger one could end a stream that other clients use too.
constexpr std::size_t kLargestSharedCreation = 500 * 1024;
constexpr std::size_t kMaxForMember = 16u << 20;
/// More than a response has besides its events.
constexpr std::size_t kResponseHead = 128;

}  // namespace

ClientStream::ClientStream(net::GrpcCall& call, std::shared_ptr<UpstreamStream> upstream_stream)
    : call_(call), upstream_stream_(std::move(upstream_stream)) {
  call_.set_on_writable(kMaxUnsentBytes / 4, [this] { proceed(); });
}

ClientStream::~ClientStream() {
  upstream_stream_->forget(*this);
  if (creating_) upstream_stream_->remove(*creating_);
  while (!watchers_.empty()) erase(*watchers_.begin()->second);
}

// Requests.

void ClientStream::on_message(std::string_view message) {
  pb::WatchRequest request;
  if (!request.ParseFromArray(message.data(), static_cast<int>(message.size()))) {
    return fail(Upstream::malformed_request());
  }
  if (request.has_create_request()) create(std::move(*request.mutable_create_request()));
  if (request.has_cancel_request()) cancel_watcher(request.cancel_request().watch_id());
  if (request.has_progress_request() && !watchers_.empty()) upstream_stream_->request_progress(*this);
}

void ClientStream::create(pb::WatchCreateRequest request) {
  const UpstreamStreamContext& context = upstream_stream_->context();
  if (context.stats.watchers >= kMaxWatchers || upstream_stream_->pending_bytes() > kMaxForMember) {
    return fail({net::StatusCode::kUnavailable, "the proxy has too many watchers, or too many wait for the member"});
  }
  auto watcher = std::make_unique<Watcher>(Watcher{.subscriber = static_cast<Subscriber&>(*this),
                                                   .subject = {},
                                                   .start_revision = request.start_revision(),
                                                   .fragment = request.fragment(),
                                                   .progress_notify = request.progress_notify(),
                                                   .id = request.watch_id()});
  request.clear_progress_notify();
  request.clear_start_revision();
  request.clear_fragment();
  request.clear_watch_id();
  if (request.key().empty()) request.set_key(std::string(1, '\0'));
  context.keys.enter(*request.mutable_key(), *request.mutable_range_end());
  watcher->subject = request.SerializeAsString();
  if (const net::Status status = check_size(watcher->subject, context.max_request_bytes); !status.ok())
    return fail(status);
  if (watcher->subject.size() > kLargestSharedCreation) leave_shared_upstream_stream();
  creating_ = std::move(watcher);
  upstream_stream_->attach(*creating_);
  call_.pause_receiving(true);
}

void ClientStream::cancel_watcher(std::int64_t id) {
  const auto found = watchers_.find(id);
  if (found == watchers_.end()) return;
  erase(*found->second);
  pb::WatchResponse response;
  *response.mutable_header() = upstream_stream_->header();
  response.set_canceled(true);
  send(std::move(response), id);
}

void ClientStream::erase(Watcher& watcher) {
  const std::int64_t id = watcher.id;
  upstream_stream_->remove(watcher);
  --upstream_stream_->context().stats.watchers;
  detached_.erase(id);
  watchers_.erase(id);
}

void ClientStream::leave_shared_upstream_stream() {
  if (!upstream_stream_->is_shared()) return;
  const std::shared_ptr<UpstreamStream> shared = std::exchange(upstream_stream_, upstream_stream_->make_private());
  shared->forget(*this);
  for (const auto& [id, watcher] : watchers_) {
    shared->remove(*watcher);
    detached_.insert(id);
  }
  if (!creating_) return;
  shared->remove(*creating_);
  upstream_stream_->attach(*creating_);
}

void ClientStream::proceed_soon() {
  // The object lives as long as its call is not done.
  call_.executor().post([call = call_.ref(), this] {
    if (!call->done()) proceed();
  });
}

void ClientStream::proceed() {
  if (evicted_) leave_shared_upstream_stream();
  if (!congested()) upstream_stream_->resume();
  if (!congested() && !detached_.empty()) {
    // In this order, watchers that have stopped at the same event get the same feed.
    std::vector<Watcher*> resuming;
    for (const std::int64_t id : std::exchange(detached_, {})) resuming.push_back(watchers_.at(id).get());
    std::ranges::sort(resuming, {}, [](const Watcher* one) { return std::tie(one->subject, one->next_revision); });
    for (Watcher* watcher : resuming) upstream_stream_->attach(*watcher);
  }
  if (!creating_) call_.pause_receiving(false);
}

// Responses.

void ClientStream::send(pb::WatchResponse response, std::int64_t id) {
  response.set_watch_id(id);
  call_.send_message(response.SerializeAsString());
}

void ClientStream::on_created(Watcher& watcher, pb::WatchResponse response) {
  std::unique_ptr<Watcher> owned = std::move(creating_);
  proceed_soon();
  if (!response.canceled() && watcher.id != 0 && watchers_.contains(watcher.id)) {
    response.set_canceled(true);
    response.set_cancel_reason("mvcc: duplicate watch ID provided on the WatchStream");
  }
  if (response.canceled()) {
    upstream_stream_->remove(watcher);
    return send(std::move(response), kNoWatcher);
  }
  if (watcher.id == 0) {
    while (watchers_.contains(next_id_)) ++next_id_;
    watcher.id = next_id_++;
  }
  watchers_.emplace(watcher.id, std::move(owned));
  ++upstream_stream_->context().stats.watchers;
  send(std::move(response), watcher.id);
}

void ClientStream::on_events(const Watcher& watcher, const pb::ResponseHeader& header, const EventBatch& batch,
                             std::size_t first) {
  pb::WatchResponse head;
  *head.mutable_header() = header;
  head.set_watch_id(watcher.id);
  const std::size_t room = upstream_stream_->context().fragment_bytes - kResponseHead;
  while (first < batch.size()) {
    const std::size_t end = watcher.fragment ? batch.fragment_end(first, room) : batch.size();
    head.set_fragment(end < batch.size());
    call_.send_message(head.SerializeAsString(), {batch.fields(first, end)});
    first = end;
  }
}

void ClientStream::on_notice(const Watcher& watcher, const pb::WatchResponse& response) {
  send(response, watcher.id);
}

void ClientStream::on_ended(Watcher& watcher, const pb::WatchResponse& response) {
  send(response, watcher.id);
  erase(watcher);
}

void ClientStream::on_detached(Watcher& watcher) {
  if (detached_.empty() && !congested()) proceed_soon();
  detached_.insert(watcher.id);
}

void ClientStream::on_evicted() {
  if (!std::exchange(evicted_, true)) proceed_soon();
}

bool ClientStream::on_progress(const pb::ResponseHeader& header) {
  bool reached = true;
  for (const auto& [id, watcher] : watchers_) {
    // A member does not answer then either.
    if (watcher->start_revision > header.revision() || watcher->feed == nullptr) return true;
    reached = reached && upstream_stream_->has_reached(*watcher, header.revision());
  }
  if (!reached) return false;
  pb::WatchResponse response;
  *response.mutable_header() = header;
  if (!watchers_.empty()) send(std::move(response), kNoWatcher);
  return true;
}

}  // namespace etcdpp::proxy
