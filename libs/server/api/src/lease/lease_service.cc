#include <etcdpp/api/lease/lease_service.h>

#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <utility>

#include <etcdpp/lease/errc.h>
#include <etcdpp/lease/lessor.h>
#include <etcdpp/state/apply/quota.h>
#include <etcdpp/state/errc.h>

#include "call/leader_watch.h"
#include "call/thread_usage.h"

namespace etcdpp::server {

namespace {
/// The number of renewals of a stream that may wait for their turn. Above it, the window of the stream closes.
constexpr std::size_t kMaxWaitingRenewals = 60;
/// The number of renewals of a stream that may be on their way to the leader together.
constexpr std::size_t kMaxBegunRenewals = 2048;
/// About how much memory a renewal needs on this way.
constexpr std::size_t kBegunRenewalBytes = 1024;
/// The number of keys that a task judges for one renewal. It is small, because many renewals may be under way.
constexpr std::size_t kKeysJudgedAtOnce = 64;
constexpr Method kKeepAliveMethod = "/etcdserverpb.Lease/LeaseKeepAlive";
}  // namespace

/// A LeaseKeepAlive call. Each message gets one answer, in the same order. A leader handles the next message when the last one has
/// been answered. A follower would then renew only one lease in each round trip, so it begins several, as far as the budget of the
/// service allows.
class KeepAliveStream final : public net::GrpcStream {
 public:
  KeepAliveStream(LeaseService& service, net::GrpcCall& call) : service_(service), shared_(std::make_shared<Shared>()) {
    shared_->call = &call;
    shared_->budget = service.further_renewals_;
  }
  ~KeepAliveStream() override { shared_->call = nullptr; }

  void on_message(std::string_view message) override {
    net::GrpcCall& call = *shared_->call;
    etcdserverpb::LeaseKeepAliveRequest request;
    if (!parse_request(request, message, call)) return;
    ThreadUsage::of(call).count_stream_request(call, message.size());
    shared_->waiting.push_back(request.id());
    begin_waiting(service_, shared_);
    if (shared_->waiting.size() >= kMaxWaitingRenewals && !std::exchange(shared_->paused, true)) call.pause_receiving(true);
  }
  void on_half_close() override {
    shared_->half_closed = true;
    if (shared_->begun.empty()) shared_->call->finish(net::StatusCode::kOk);
  }

 private:
  struct Begun {
    lease::LeaseId id;
    std::int64_t revision;  // as in etcd, the header has the revision before the renewal
    MemoryBudget::Share memory;
    Caller caller;
    std::optional<base::Result<std::int64_t>> ttl{};
  };
  struct Shared {
    net::GrpcCall* call = nullptr;       // null when the stream has ended
    std::shared_ptr<MemoryBudget> budget;  // renewals on their way may outlive the service
    std::list<Begun> begun;
    std::deque<lease::LeaseId> waiting;  // empty if `begun` is
    bool paused = false;
    bool half_closed = false;
  };

  static void begin_waiting(LeaseService& service, const std::shared_ptr<Shared>& shared) {
    for (; !shared->waiting.empty(); shared->waiting.pop_front()) {
      MemoryBudget::Share memory;
      if (!shared->begun.empty()) {
        if (service.cluster_.state().is_leader() || shared->begun.size() == kMaxBegunRenewals) return;
        memory = shared->budget->take(kBegunRenewalBytes);
        if (!memory) return;
      }
      shared->begun.push_back({shared->waiting.front(), service.storage_.views().revision(), std::move(memory), service.gate_.caller_of(*shared->call)});
      renew(service, shared, shared->begun.back());
    }
  }

  static void renew(LeaseService& service, const std::shared_ptr<Shared>& shared, Begun& renewal) {
    net::Executor& home = shared->call->executor();
    auto answer = [&service, shared, &renewal, &home](base::Result<std::int64_t> ttl) mutable {
      service.lessors_.tasks().answers().add(&home, [&service, shared = std::move(shared), &renewal, ttl = std::move(ttl)]() mutable {
        renewal.ttl = std::move(ttl);
        send_answers(service, shared);
      });
    };
    const base::Instant arrived = service.basics_.clock.now();
    auto rights = LeaseRights::of(service.gate_, service.storage_, *shared->call, renewal.caller, auth::Access::kWrite);
    service.lessors_.post([&service, id = renewal.id, arrived, rights = std::move(rights), answer = std::move(answer)]() mutable {
      if (!rights) return answer(rights.error());
      service.renew_if_allowed(id, arrived, *std::move(rights), std::nullopt, std::move(answer));
    });
  }

  static void refuse(const LeaseService& service, net::GrpcCall& call, const Begun& renewal) {
    const base::Error& error = renewal.ttl->error();
    if (error.code.category() == make_error_code(auth::Errc::kPermissionDenied).category()) {
      etcdserverpb::LeaseKeepAliveRequest request;
      request.set_id(renewal.id);
      service.gate_.note_refusal(kKeepAliveMethod, call, renewal.caller, request.SerializeAsString(), status_of(error));
    }
    LeaseService::refuse(call, error);
  }

  static void send_answers(LeaseService& service, const std::shared_ptr<Shared>& shared) {
    if (!shared->call || shared->call->done()) return;
    net::GrpcCall& call = *shared->call;
    for (; !shared->begun.empty() && shared->begun.front().ttl; shared->begun.pop_front()) {
      const Begun& renewal = shared->begun.front();
      const base::Result<std::int64_t>& ttl = *renewal.ttl;
      if (!ttl) return refuse(service, call, renewal);
      etcdserverpb::LeaseKeepAliveResponse response;
      *response.mutable_header() = service.header(renewal.revision);
      response.set_id(renewal.id);
      response.set_ttl(*ttl);
      std::string bytes = response.SerializeAsString();
      ThreadUsage& counted = ThreadUsage::of(call);
      counted.count_stream_response(call, bytes.size());
      if (*ttl > 0) counted.note_lease(call, renewal.id);
      call.send_message(std::move(bytes));
      if (!shared->call) return;
    }
    begin_waiting(service, shared);
    if (shared->begun.empty() && shared->half_closed) return call.finish(net::StatusCode::kOk);
    // This comes last, because it may deliver further messages at once.
    if (shared->waiting.size() <= kMaxWaitingRenewals / 2 && std::exchange(shared->paused, false)) call.pause_receiving(false);
  }

  LeaseService& service_;
  std::shared_ptr<Shared> shared_;
};

void LeaseService::add_methods() {
  gate_.serve("/etcdserverpb.Lease/LeaseGrant", this, &LeaseService::grant);
  gate_.serve("/etcdserverpb.Lease/LeaseRevoke", this, &LeaseService::revoke);
  gate_.serve("/etcdserverpb.Lease/LeaseTimeToLive", this, &LeaseService::time_to_live);
  gate_.serve("/etcdserverpb.Lease/LeaseLeases", this, &LeaseService::leases);
  gate_.serve_stream(kKeepAliveMethod,
                     [this](net::GrpcCall& call) {
                       return end_without_leader(call, cluster_.state(), basics_.config.election_timeout, std::make_unique<KeepAliveStream>(*this, call));
                     });
}

void LeaseService::grant(net::CallRef call, const Caller& caller, std::string_view message) {
  etcdserverpb::LeaseGrantRequest request;
  if (!parse_request(request, message, *call)) return;
  if (!has_space(call, storage_, quota_cost(request))) return;
  while (request.id() == 0) request.set_id(static_cast<std::int64_t>(cluster_.proposer().next_id() & 0x7fff'ffff'ffff'ffffULL));
  propose_then(std::move(call), caller, RequestField::kLeaseGrant, request.SerializeAsString(), [this](net::GrpcCall& answered, base::Result<ResponseMessage> applied) {
    if (!applied) return refuse(answered, applied.error());
    auto& response = static_cast<etcdserverpb::LeaseGrantResponse&>(**applied);
    ThreadUsage::of(answered).note_lease(answered, response.id());
    complete(*response.mutable_header());
    reply(answered, response);
  });
}

void LeaseService::revoke(net::CallRef call, const Caller& caller, std::string_view message) {
  etcdserverpb::LeaseRevokeRequest request;
  if (!parse_request(request, message, *call)) return;
  propose<etcdserverpb::LeaseRevokeResponse>(std::move(call), caller, RequestField::kLeaseRevoke, message);
}

void LeaseService::renew_if_allowed(lease::LeaseId id, base::Instant arrived, LeaseRights rights, std::optional<std::size_t> left,
                                    Done<std::int64_t> done) {
  std::size_t budget = kKeysJudgedAtOnce;
  const auto more = rights.limited() ? rights.check_slice(lessors_.lessor(), id, left, budget) : base::Result<bool>(false);
  if (!more) return done(more.error());
  if (!*more) return lessors_.primary().renew(id, arrived, std::move(done));
  lessors_.tasks().post([this, id, arrived, rights = std::move(rights), left, done = std::move(done)]() mutable {
    renew_if_allowed(id, arrived, std::move(rights), left, std::move(done));
  });
}

void LeaseService::time_to_live(net::CallRef call, const Caller& caller, std::string_view message) {
  etcdserverpb::LeaseTimeToLiveRequest request;
  if (!parse_request(request, message, *call)) return;
  auto rights = LeaseRights::of(gate_, storage_, *call, caller, auth::Access::kRead);
  if (!rights) return refuse(*call, rights.error());
  find_leader({std::move(call), std::move(request), basics_.clock.now() + basics_.config.request_timeout(), *std::move(rights)});
}

void LeaseService::find_leader(TimeToLive asked) {
  lessors_.post([this, asked = std::move(asked)]() mutable {
    lessors_.primary().when_primary([this, asked = std::move(asked)](const base::Result<>& primary) mutable {
      if (!primary && primary.error().code == lease::Errc::kNotPrimary) return ask_leader(std::move(asked));
      answer_time_to_live(std::move(asked), primary);
    });
  });
}

void LeaseService::ask_leader(TimeToLive asked) {
  const etcdserverpb::LeaseTimeToLiveRequest request = asked.request;
  lessors_.peers().time_to_live(cluster_.state().leader, request, [this, asked = std::move(asked)](base::Result<etcdserverpb::LeaseTimeToLiveResponse> response) mutable {
    net::Executor& home = asked.call->executor();
    home.post([this, asked = std::move(asked), response = std::move(response)]() mutable { answer_for_leader(std::move(asked), std::move(response)); });
  });
}

void LeaseService::answer_time_to_live(TimeToLive asked, const base::Result<>& primary) {
  const etcdserverpb::LeaseTimeToLiveRequest& request = asked.request;
  net::CallRef call = std::move(asked.call);
  auto response = primary ? lessors_.primary().time_to_live(request.id()) : primary.error();
  if (response) response->mutable_header()->set_revision(storage_.views().revision());
  if (response && response->ttl() >= 0 && request.keys()) {
    complete(*response->mutable_header());
    return lists_.answer_with_keys(std::move(call), *response, std::move(asked.rights));
  }
  net::Executor& home = call->executor();
  lessors_.tasks().answers().add(&home, [this, call = std::move(call), response = std::move(response)]() mutable {
    if (!response) return refuse(*call, response.error());
    complete(*response->mutable_header());
    reply(*call, *response);
  });
}

void LeaseService::answer_for_leader(TimeToLive asked, base::Result<etcdserverpb::LeaseTimeToLiveResponse> response) {
  net::GrpcCall& call = *asked.call;
  if (call.done()) return;
  if (response) {
    // The leader does not know the caller, and may know keys that this member has not applied yet.
    for (const std::string& key : response->keys())
      if (const auto allowed = asked.rights.check(key); !allowed) return refuse(call, allowed.error());
    if (asked.request.keys())
      if (const auto same = asked.rights.check_unchanged(cluster_.state()); !same) return refuse(call, same.error());
    *response->mutable_header() = header(storage_.views().revision());
    return reply(call, *response);
  }
  // The leader has changed or cannot be reached.
  if (basics_.clock.now() >= asked.deadline) return refuse(call, base::Error(Errc::kTimeout));
  cluster_.retry_later(call.executor(), [this, asked = std::move(asked)]() mutable { find_leader(std::move(asked)); });
}

void LeaseService::leases(net::CallRef call, const Caller& caller, std::string_view message) {
  etcdserverpb::LeaseLeasesRequest request;
  if (!parse_request(request, message, *call)) return;
  auto rights = LeaseRights::of(gate_, storage_, *call, caller, auth::Access::kRead);
  if (!rights) return refuse(*call, rights.error());
  lessors_.post([this, call = std::move(call), rights = *std::move(rights)]() mutable {
    etcdserverpb::LeaseLeasesResponse response;
    *response.mutable_header() = header(storage_.views().revision());
    lists_.answer_with_leases(std::move(call), response, std::move(rights));
  });
}

}  // namespace etcdpp::server
