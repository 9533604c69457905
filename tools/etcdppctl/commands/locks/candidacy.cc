#include "candidacy.h"

#include <ostream>
#include <utility>

namespace etcdpp::ctl {

using proto::LockQueue;

Candidacy::Candidacy(Session& session, client::Client& client, std::string_view name, std::string lost)
    : session_(session), client_(client), queue_(name), lost_(std::move(lost)) {}

Candidacy::~Candidacy() {
  static_cast<void>(withdraw());  // If it fails, the lease expires.
}

Outcome<std::int64_t> Candidacy::win(std::int64_t ttl_seconds, std::string_view value) {
  etcdserverpb::LeaseGrantRequest request;
  request.set_ttl(ttl_seconds);
  const auto granted = client_.lease_grant(request, session_.short_call());
  if (!granted) return failed(granted.error());
  lease_ = granted->id();
  keeper_.emplace(client_, lease_);
  renewals_ = std::jthread([this] { keep_alive(); });
  const auto revision = wait_for_turn(value);
  if (!revision) return explained(revision.error());
  return *revision;
}

void Candidacy::keep_alive() {
  auto renewed = keeper_->next();
  for (; renewed; renewed = keeper_->next()) {
    const std::lock_guard lock(mutex_);
    assurance_ = {.since = keeper_->sent_at(), .ttl = std::chrono::seconds(renewed->ttl())};
    renewed_.notify_all();
  }
  if (renewed.error().code == client::Errc::kClosed) return;
  {
    const std::lock_guard lock(mutex_);
    expired_ = true;
    renewed_.notify_all();
  }
  stop_.request_stop();
}

Outcome<std::int64_t> Candidacy::wait_for_turn(std::string_view value) {
  auto answer = patient_.txn(queue_.join(lease_, value));
  if (!answer) return std::unexpected(answer.error());
  const auto [own, first] = queue_.joined(lease_, *answer);
  place_ = {.key = own.key(), .revision = own.create_revision()};
  if (first) return answer->header().revision();
  for (;;) {
    answer = patient_.txn(queue_.look(place_));
    if (!answer) return std::unexpected(answer.error());
    if (!answer->succeeded()) return fail(kError, lost_);
    const std::int64_t now = answer->header().revision();
    const mvccpb::KeyValue* const ahead = LockQueue::ahead(*answer);
    if (!ahead) return now;
    const auto waited = patient_.watch({LockQueue::deletion(ahead->key(), now), LockQueue::deletion(place_.key, now)},
                                       [](const etcdserverpb::WatchResponse&) { return false; });
    if (!waited) return std::unexpected(waited.error());
  }
}

Outcome<> Candidacy::hold() {
  const Outcome<> ended = print_and_wait();
  if (stop_.stop_requested() && !expired_) return withdraw();
  return explained(ended.error());
}

/// It ends only with a failure.
Outcome<> Candidacy::print_and_wait() {
  etcdserverpb::RangeRequest request;
  request.set_key(place_.key);
  for (bool printed = false;; printed = true) {
    const auto found = patient_.range(request);
    if (!found) return std::unexpected(found.error());
    if (found->kvs().empty() || found->kvs(0).create_revision() != place_.revision) return fail(kError, lost_);
    if (!printed) {
      if (auto shown = session_.printer->range(*found, RangeView::kPairs); !shown) return shown;
      session_.io.out.flush();
    }
    auto waited = patient_.watch({LockQueue::deletion(place_.key, found->header().revision())},
                                 [](const etcdserverpb::WatchResponse&) { return false; });
    if (!waited) return waited;
  }
}

std::optional<Candidacy::Assurance> Candidacy::await_renewal(const Assurance& known, const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  renewed_.wait(lock, stop, [&]() ETCDPP_WITH_LOCK(mutex_) { return expired_ || assurance_.since > known.since; });
  if (expired_ || stop.stop_requested()) return std::nullopt;
  return assurance_;
}

bool Candidacy::await_deletion(const std::stop_token& stop) {
  PatientClient patient(client_, stop);
  for (;;) {
    const auto answer = patient.txn(queue_.look(place_));
    if (!answer) return false;
    bool deleted = !answer->succeeded();
    const auto on_deletion = [&deleted](const etcdserverpb::WatchResponse&) {
      deleted = true;
      return false;
    };
    if (!deleted && !patient.watch({LockQueue::deletion(place_.key, answer->header().revision())}, on_deletion))
      return false;
    if (deleted) return true;
  }
}

bool Candidacy::is_lost(const client::CallOptions& how) {
  if (expired_) return true;
  const auto answer = client_.txn(queue_.look(place_), how);
  return answer && !answer->succeeded();
}

Outcome<> Candidacy::withdraw() {
  if (lease_ == 0) return {};
  etcdserverpb::LeaseRevokeRequest request;
  request.set_id(std::exchange(lease_, 0));
  keeper_->stop();
  if (expired_) return {};
  constexpr int kAttempts = 3;  // A lost member or an election fails one.
  auto revoked = client_.lease_revoke(request, session_.short_call());
  for (int attempt = 1; attempt < kAttempts && !revoked && revoked.error().code == client::StatusCode::kUnavailable;
       ++attempt)
    revoked = client_.lease_revoke(request, session_.short_call());
  if (revoked || revoked.error().code == client::StatusCode::kNotFound) return {};
  return failed(revoked.error());
}

std::unexpected<Failure> Candidacy::explained(const Failure& failure) const {
  return expired_ ? fail(kError, lost_) : std::unexpected(failure);
}

}  // namespace etcdpp::ctl
