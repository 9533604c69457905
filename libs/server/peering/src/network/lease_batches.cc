#include <etcdpp/peering/lease_batches.h>

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include <etcdpp/lease/errc.h>
#include <etcdpp/member/member.h>
#include <etcdpp/peering/peer_network.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

namespace {

using LeaseList = etcdserverpb::LeaseCheckpointRequest;

constexpr const char* kBatchPath = "/etcdpp/leases";
constexpr int kBatchesPerRoundTrip = 16;
constexpr base::Duration kBatchRetryInterval = std::chrono::minutes(1);
/// An element of a request has at most 13 bytes.
constexpr std::size_t kMaxLeaseBatchBytes = 16 * LeaseBatches::kMaxRenewals;
/// How long the renewals of a batch that are decided wait for the others.
constexpr base::Duration kStragglerTimeout = std::chrono::milliseconds(50);

/// A batch at the leader. Threads: the task loop.
class BatchAtLeader : public std::enable_shared_from_this<BatchAtLeader> {
 public:
  BatchAtLeader(Member& member, net::HttpExchangePtr exchange, LeaseList list)
      : member_(member),
        home_(exchange->executor()),
        exchange_(std::move(exchange)),
        list_(std::move(list)),
        undecided_(list_.checkpoints_size()) {}

  void renew(base::Instant arrived) {
    for (etcdserverpb::LeaseCheckpoint& lease : *list_.mutable_checkpoints()) {
      lease.set_remaining_ttl(LeaseBatches::kUndecided);
      member_.primary_lessor().renew_for_peer(
          lease.id(), arrived, [self = shared_from_this(), &lease](const base::Result<std::int64_t>& ttl) {
            lease.set_remaining_ttl(ttl.value_or(LeaseBatches::kRefused));
            self->decided_one();
          });
    }
  }

 private:
  void decided_one() {
    if (--undecided_ == 0) return answer();
    if (undecided_ + 1 != list_.checkpoints_size()) return;
    member_.tasks().run_later(kStragglerTimeout, [batch = weak_from_this()] {
      if (const auto self = batch.lock()) self->answer();
    });
  }
  void answer() {
    if (!exchange_) return;
    home_.post([exchange = std::move(exchange_), body = list_.SerializeAsString()]() mutable {
      exchange->respond({200, {{"Content-Type", "application/protobuf"}}, std::move(body), {}});
    });
  }

  Member& member_;
  net::Executor& home_;
  net::HttpExchangePtr exchange_;  // null after the answer
  LeaseList list_;
  int undecided_;
};

}  // namespace

void LeaseBatches::renew(raft::NodeId leader, lease::LeaseId id, Done<std::int64_t> done) {
  if (leader != leader_) {
    send_gathered();
    leader_ = leader;
    next_batch_ = alone_until_ = {};
  }
  if (thread_.now() < alone_until_) return send_alone(leader, {id, std::move(done)});
  gathered_.push_back({id, std::move(done)});
  if (gathered_.size() == kMaxRenewals) return send_gathered();
  if (gathered_.size() > 1) return;
  // A timer is too coarse for a leader nearby. The task runs after the renewals that are already posted.
  if (next_batch_ > thread_.now() + net::TimerWheel::kTick / 4) return thread_.arm(*this, next_batch_);
  thread_.post([this] { send_gathered(); });
}

void LeaseBatches::send_gathered() {
  if (gathered_.empty()) return;
  cancel();
  next_batch_ = thread_.now() + network_.round_trip(leader_) / kBatchesPerRoundTrip;
  std::vector<Renewal> renewals = std::exchange(gathered_, {});
  if (renewals.size() == 1) return send_alone(leader_, std::move(renewals.front()));
  LeaseList list;
  for (const Renewal& renewal : renewals) list.add_checkpoints()->set_id(renewal.id);
  network_.ask_about_leases(
      leader_, kBatchPath, list,
      [this, leader = leader_, renewals = std::move(renewals)](const base::Result<PeerAnswer>& answer) mutable {
        answered(leader, std::move(renewals), answer);
      });
}

void LeaseBatches::answered(raft::NodeId leader, std::vector<Renewal> renewals,
                            const base::Result<PeerAnswer>& answer) {
  if (!answer) {
    for (Renewal& renewal : renewals) renewal.done(answer.error());
    return;
  }
  LeaseList list;
  const bool understood = answer->status == 200 && list.ParseFromString(answer->body) &&
                          std::cmp_equal(list.checkpoints_size(), renewals.size());
  if (!understood && leader == leader_) alone_until_ = thread_.now() + kBatchRetryInterval;
  int position = 0;
  for (Renewal& renewal : renewals) {
    const std::int64_t ttl = understood ? list.checkpoints(position++).remaining_ttl() : kUndecided;
    if (ttl == kUndecided) {
      send_alone(leader, std::move(renewal));
    } else if (ttl < 0) {
      renewal.done(base::Error(lease::Errc::kNotPrimary));
    } else {
      renewal.done(ttl);
    }
  }
}

void LeaseBatches::send_alone(raft::NodeId leader, Renewal renewal) {
  etcdserverpb::LeaseKeepAliveRequest request;
  request.set_id(renewal.id);
  network_.ask_about_leases(leader, "/leases", request,
                            [done = std::move(renewal.done)](const base::Result<PeerAnswer>& answer) mutable {
                              if (!answer) return done(answer.error());
                              if (answer->status == 404) return done(0);
                              etcdserverpb::LeaseKeepAliveResponse response;
                              if (answer->status != 200 || !response.ParseFromString(answer->body))
                                return done(base::Error(lease::Errc::kNotPrimary));
                              done(response.ttl());
                            });
}

void add_lease_batch_endpoint(net::HttpServer& server, Member& member) {
  server.handle(kBatchPath, [&member](net::HttpExchangePtr exchange) {
    const net::HttpRequest& request = exchange->request();
    if (request.method != "POST") return exchange->respond(net::method_not_allowed("POST"));
    LeaseList list;
    if (request.body.size() > kMaxLeaseBatchBytes || !list.ParseFromString(request.body) ||
        list.checkpoints().empty() || std::cmp_greater(list.checkpoints_size(), LeaseBatches::kMaxRenewals)) {
      const std::string most = std::to_string(LeaseBatches::kMaxRenewals);
      return exchange->respond(net::HttpResponse::text(400, "the body is no list of 1 to " + most + " leases\n"));
    }
    member.tasks().post([batch = std::make_shared<BatchAtLeader>(member, std::move(exchange), std::move(list)),
                         arrived = member.clock().now()] { batch->renew(arrived); });
  });
}

}  // namespace etcdpp::server
