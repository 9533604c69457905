#include "lease_service.h"

#include <deque>
#include <memory>

#include <etcdpp/lease/errc.h>
#include <etcdpp/lease/lessor.h>
#include <etcdpp/proto/wire.h>

#include "../apply/quota.h"
#include "../errc.h"
#include "leader_watch.h"

namespace etcdpp::server {

namespace {
/// The number of renewals of a stream that may wait. Above it, the window of the stream closes.
constexpr std::size_t kMaxWaitingRenewals = 60;
}  // namespace

/// A LeaseKeepAlive call. Each message gets one answer, in the same order, so the next message is handled when the last
/// one has been answered.
class KeepAliveStream final : public net::GrpcStream {
 public:
  KeepAliveStream(LeaseService& service, net::GrpcCall& call) : service_(service), shared_(std::make_shared<Shared>()) {
    shared_->call = &call;
  }
  ~KeepAliveStream() override { shared_->call = nullptr; }

  void on_message(std::string_view message) override {
    net::GrpcCall& call = *shared_->call;
    etcdserverpb::LeaseKeepAliveRequest request;
    if (!parse_request(request, message, call)) return;
    shared_->waiting.push_back(request.id());
    if (shared_->waiting.size() >= kMaxWaitingRenewals) call.pause_receiving(true);
    if (shared_->waiting.size() == 1) renew_first(service_, shared_);
  }
  void on_half_close() override {
    shared_->half_closed = true;
    if (shared_->waiting.empty()) shared_->call->finish(net::StatusCode::kOk);
  }

 private:
  struct Shared {
    net::GrpcCall* call = nullptr;  // null when the stream has ended
    std::deque<lease::LeaseId> waiting;
    bool half_closed = false;
  };

  static void renew_first(LeaseService& service, const std::shared_ptr<Shared>& shared) {
    // As in etcd, the header has the revision before the renewal.
    etcdserverpb::LeaseKeepAliveResponse response;
    *response.mutable_header() = service.header(service.storage_.views().revision());
    const lease::LeaseId id = shared->waiting.front();
    response.set_id(id);
    net::Executor& home = shared->call->executor();
    auto answer = [&service, shared, response = std::move(response), &home](base::Result<std::int64_t> ttl) mutable {
      service.lessors_.tasks().answers().add(
          &home, [&service, shared = std::move(shared), response = std::move(response), ttl = std::move(ttl)]() mutable {
            answered(service, shared, response, ttl);
          });
    };
    const base::Instant arrived = service.basics_.clock.now();
    service.lessors_.post([&service, id, arrived, answer = std::move(answer)]() mutable {
      service.lessors_.primary().renew(id, arrived, std::move(answer));
    });
  }

  static void answered(LeaseService& service, const std::shared_ptr<Shared>& shared, etcdserverpb::LeaseKeepAliveResponse& response,
                       const base::Result<std::int64_t>& ttl) {
    if (!shared->call || shared->call->done()) return;
    net::GrpcCall& call = *shared->call;
    shared->waiting.pop_front();
    if (!ttl) return LeaseService::refuse(call, ttl.error());
    response.set_ttl(*ttl);
    call.send_message(response.SerializeAsString());
    if (shared->waiting.size() == kMaxWaitingRenewals / 2) call.pause_receiving(false);
    if (!shared->waiting.empty()) renew_first(service, shared);
    else if (shared->half_closed) call.finish(net::StatusCode::kOk);
  }

  LeaseService& service_;
  std::shared_ptr<Shared> shared_;
};

void LeaseService::add_to(net::GrpcServer& server) {
  const auto bind = [this](void (LeaseService::*method)(net::CallRef, std::string_view)) {
    return [this, method](net::CallRef call, std::string_view message) { (this->*method)(std::move(call), message); };
  };
  server.unary("/etcdserverpb.Lease/LeaseGrant", bind(&LeaseService::grant));
  server.unary("/etcdserverpb.Lease/LeaseRevoke", bind(&LeaseService::revoke));
  server.unary("/etcdserverpb.Lease/LeaseTimeToLive", bind(&LeaseService::time_to_live));
  server.unary("/etcdserverpb.Lease/LeaseLeases", bind(&LeaseService::leases));
  server.bidi_stream("/etcdserverpb.Lease/LeaseKeepAlive",
                     [this](net::GrpcCall& call) {
                       return end_without_leader(call, cluster_.state(), basics_.config.election_timeout, std::make_unique<KeepAliveStream>(*this, call));
                     });
}

void LeaseService::grant(net::CallRef call, std::string_view message) {
  etcdserverpb::LeaseGrantRequest request;
  if (!parse_request(request, message, *call)) return;
  if (!has_space(call, storage_, quota_cost(request))) return;
  if (request.id() != 0) return propose<etcdserverpb::LeaseGrantResponse>(std::move(call), RequestField::kLeaseGrant, message);
  std::uint64_t id = 0;
  while (id == 0) id = cluster_.proposer().next_id() & 0x7fff'ffff'ffff'ffffULL;
  // If a field occurs twice, the last one is valid. So the id is appended, and the client's bytes stay unchanged,
  // including unknown fields.
  std::string with_id(message);
  with_id += proto::tag_byte(etcdserverpb::LeaseGrantRequest::kIDFieldNumber, proto::WireType::kVarint);
  proto::append_varint(id, with_id);
  propose<etcdserverpb::LeaseGrantResponse>(std::move(call), RequestField::kLeaseGrant, with_id);
}

void LeaseService::revoke(net::CallRef call, std::string_view message) {
  etcdserverpb::LeaseRevokeRequest request;
  if (!parse_request(request, message, *call)) return;
  propose<etcdserverpb::LeaseRevokeResponse>(std::move(call), RequestField::kLeaseRevoke, message);
}

void LeaseService::time_to_live(net::CallRef call, std::string_view message) {
  etcdserverpb::LeaseTimeToLiveRequest request;
  if (!parse_request(request, message, *call)) return;
  find_leader({std::move(call), std::move(request), basics_.clock.now() + basics_.config.request_timeout()});
}

void LeaseService::find_leader(TimeToLive asked) {
  lessors_.post([this, asked = std::move(asked)]() mutable {
    lessors_.primary().when_primary([this, asked = std::move(asked)](const base::Result<>& primary) mutable {
      if (!primary && primary.error().code == lease::Errc::kNotPrimary) return ask_leader(std::move(asked));
      answer_time_to_live(std::move(asked.call), asked.request, primary);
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

void LeaseService::answer_time_to_live(net::CallRef call, const etcdserverpb::LeaseTimeToLiveRequest& request, const base::Result<>& primary) {
  auto response = primary ? lessors_.primary().time_to_live(request.id()) : primary.error();
  if (response) response->mutable_header()->set_revision(storage_.views().revision());
  if (response && response->ttl() >= 0 && request.keys()) {
    complete(*response->mutable_header());
    return lists_.answer_with_keys(std::move(call), *response);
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
    *response->mutable_header() = header(storage_.views().revision());
    return reply(call, *response);
  }
  // The leader has changed or cannot be reached.
  if (basics_.clock.now() >= asked.deadline) return refuse(call, base::Error(Errc::kTimeout));
  cluster_.retry_later(call.executor(), [this, asked = std::move(asked)]() mutable { find_leader(std::move(asked)); });
}

void LeaseService::leases(net::CallRef call, std::string_view message) {
  etcdserverpb::LeaseLeasesRequest request;
  if (!parse_request(request, message, *call)) return;
  lessors_.post([this, call = std::move(call)]() mutable {
    etcdserverpb::LeaseLeasesResponse response;
    *response.mutable_header() = header(storage_.views().revision());
    lists_.answer_with_leases(std::move(call), response);
  });
}

}  // namespace etcdpp::server
