#include <etcdpp/peering/peer_network.h>

#include <algorithm>
#include <future>
#include <utility>

#include <etcdpp/base/storage_fault.h>
#include <etcdpp/config/source_address.h>
#include <etcdpp/lease/errc.h>
#include <etcdpp/member/member.h>
#include <etcdpp/member_tls/ports.h>
#include <etcdpp/net/clean_path.h>
#include <etcdpp/peering/disk_space_report.h>
#include <etcdpp/peering/repair_rules.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/transport/errc.h>

#include <leasepb/lease.pb.h>

#include "client/peer_versions.h"

namespace etcdpp::server {

namespace {

/// How long another member may take to tell its version, as in etcd.
constexpr base::Duration kVersionPatience = std::chrono::seconds(2);
/// What a member needs at most to answer about a lease, in addition to an election timeout.
constexpr base::Duration kLeasePatience = std::chrono::seconds(1);
constexpr base::Duration kRoomPatience = std::chrono::seconds(1);
/// Raft asks for a snapshot at each heartbeat, and each one costs a commit. A member without room gets fewer.
constexpr base::Duration kOfferPause = std::chrono::seconds(2);
/// If every database is corrupt, each attempt costs a change of leader.
constexpr base::Duration kPauseAfterBadRead = std::chrono::seconds(10);
/// No cluster holds so many elections without this member. A term near 2^64 would spread, and end all elections for ever.
constexpr raft::Term kLargestTermJump = raft::Term{1} << 40;

net::OutgoingRequest post(std::string target, const google::protobuf::MessageLite& message) {
  net::OutgoingRequest request;
  request.method = "POST";
  request.target = std::move(target);
  request.headers = {{"Content-Type", "application/protobuf"}};
  request.body = message.SerializeAsString();
  return request;
}

/// An etcd before 3.5 takes no part in the cluster, so its version does not count.
std::optional<Version> version_in(const PeerAnswer& answer) {
  const std::optional<Version> version = read_versions(answer).server;
  return version >= kEtcd35 ? version : std::nullopt;
}

/// The database that the leader sends.
class Arriving final : public transport::IncomingSnapshot {
 public:
  Arriving(Member& member, std::shared_ptr<ReceivedSnapshot> received, raft::Message message, std::atomic<std::uint64_t>& most_bytes)
      : member_(member), received_(std::move(received)), message_(std::move(message)), most_bytes_(most_bytes) {}
  base::Result<> write(base::BytesView bytes) override {
    bytes_ += bytes.size();
    if (bytes_ > most_bytes_) most_bytes_ = bytes_;
    return received_->write(bytes);
  }
  void finish(std::move_only_function<void(base::Result<>)> done) override {
    member_.snapshot_installer().end(std::move(received_), std::move(message_), std::move(done));
  }

 private:
  Member& member_;
  std::shared_ptr<ReceivedSnapshot> received_;
  raft::Message message_;
  std::uint64_t bytes_ = 0;
  std::atomic<std::uint64_t>& most_bytes_;
};

}  // namespace

PeerNetwork::PeerNetwork(const config::Config& config, std::shared_ptr<net::Tls> tls, net::IoThreads& io, const base::Clock& clock, base::Logger& logger)
    : config_(config), clock_(clock), logger_(logger), tls_(std::move(tls)), io_(io), client_(io_[0], tls_, config::peer_source_address(config)) {}

base::Result<> PeerNetwork::bind() {
  logger_.info("configuring peer listeners", {{"listen-peer-urls", config::url_texts(config_.listen_peer_urls)}});
  http_.set_interceptor(net::redirect_to_clean_path);
  net::Limits limits = transport::Transport::listener_limits();
  limits.write_timeout = std::max(limits.write_timeout, config_.raft_write_timeout);
  limits.reuse_port = config_.socket_reuse_port;
  const net::ListenerSecurity security{.tls = tls_, .check_address = !config_.peer_tls.skip_client_san_verification};
  ETCDPP_ASSIGN(listeners_, bind_ports(config_.listen_peer_urls, io_, {nullptr, &http_}, limits, logger_, security));
  return {};
}

void PeerNetwork::start(Member& member, const KeyHasher& hasher, Events events) {
  member_ = &member;
  events_ = std::move(events);
  transport_.emplace(transport::Transport::Options{.id = member.state().member_id,
                                                   .cluster_id = member.state().cluster_id,
                                                   .version = std::string(config::kEtcdVersion),
                                                   .peer_urls = config::url_texts(config_.initial_advertise_peer_urls),
                                                   .election_timeout = config_.election_timeout,
                                                   .logger = &logger_,
                                                   .tls = tls_,
                                                   .read_timeout = std::max(transport::Transport::Options{}.read_timeout, config_.raft_read_timeout),
                                                   .source_address = config::peer_source_address(config_),
                                                   .checks_proposal_terms = true},
                     io_[0], static_cast<transport::LocalMember&>(*this));
  transfers_.emplace(member.basics(), member.storage(), *transport_, [this](raft::NodeId to, const base::Error& error) { snapshot_unreadable(to, error); });
  state_watch_.emplace(member, *this, io_[0], events_.on_diverged);
  corruption_checks_.emplace(member, *this, io_[0], hasher);
  transport_->serve(http_);
  add_disk_space_endpoint(http_, member);
  running_ = true;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, urls] : urls_) transport_->add_peer(id, urls);
  }
  membership_changed(member.facts()->membership);
  for (const auto& listener : listeners_) {
    listener->start();
    logger_.info("serving peer traffic", {{"address", listener->address()}});
  }
}

void PeerNetwork::stop() {
  if (!std::exchange(running_, false)) return;
  for (const auto& listener : listeners_) listener->drain();
  transport_->stop();
  transfers_->stop();
  client_.stop();
  for (const auto& listener : listeners_) listener->stop({});
  listeners_.clear();
  io_.stop();
  io_.run_remaining();
}

void PeerNetwork::add_members(const std::vector<wal::MemberRecord>& members) {
  const std::lock_guard lock(mutex_);
  for (const wal::MemberRecord& member : members) urls_[member.id] = member.peer_urls;
}

void PeerNetwork::membership_changed(const Membership& membership) {
  const std::lock_guard lock(mutex_);
  if (!transport_) return;
  for (const auto& [id, member] : membership.members()) {
    if (id == member_->state().member_id) continue;
    const auto known = urls_.find(id);
    if (known == urls_.end()) transport_->add_peer(id, member.peer_urls);
    else if (known->second != member.peer_urls) transport_->update_peer(id, member.peer_urls);
    urls_[id] = member.peer_urls;
  }
  std::erase_if(urls_, [&](const auto& known) {
    if (!membership.removed(known.first)) return false;
    transport_->remove_peer(known.first);
    return true;
  });
}

std::optional<base::Instant> PeerNetwork::active_since(raft::NodeId id) const { return transport_ ? transport_->active_since(id) : std::nullopt; }
base::Duration PeerNetwork::round_trip(raft::NodeId id) const { return transport_ ? transport_->round_trip(id) : base::Duration{}; }
bool PeerNetwork::lacks_users(raft::NodeId id) const { return transport_ && transport_->lacks_users(id); }
bool PeerNetwork::checks_proposal_terms(raft::NodeId id) const {
  return transport_ && transport_->checks_proposal_terms(id);
}
bool PeerNetwork::may_be_etcd(raft::NodeId id) const { return !transport_ || transport_->form_taken_by(id) != transport::DatabaseForm::kRows; }
void PeerNetwork::report_disk_space(DiskSpace room) {
  if (transport_) ask_others(disk_space_report(member_->state().member_id, room), kRoomPatience, [](const PeerAnswers&) {});
}
void PeerNetwork::wake_at(base::Instant when) {
  if (transport_) io_[0].post([this, when] { io_[0].arm(*this, when); });
}
std::vector<transport::PeerNumbers> PeerNetwork::numbers() const { return transport_ ? transport_->numbers() : std::vector<transport::PeerNumbers>(); }

void PeerNetwork::ask(raft::NodeId id, net::OutgoingRequest request, base::Duration patience, Done<PeerAnswer> done) {
  std::vector<std::string> urls;
  {
    const std::lock_guard lock(mutex_);
    if (const auto known = urls_.find(id); known != urls_.end()) urls = known->second;
  }
  request.headers.emplace_back("X-Etcd-Cluster-ID", base::hex(member_->state().cluster_id));
  client_.ask(std::move(urls), std::move(request), patience, std::move(done), round_trip(id));
}

void PeerNetwork::ask_all(const std::vector<raft::NodeId>& ids, const net::OutgoingRequest& request, base::Duration patience, std::move_only_function<void(PeerAnswers)> then) {
  if (ids.empty()) return then({});
  // All answers come in the same thread.
  struct Gathering {
    std::size_t missing;
    PeerAnswers answers;
    std::move_only_function<void(PeerAnswers)> then;
  };
  const auto gathering = std::make_shared<Gathering>(ids.size(), PeerAnswers{}, std::move(then));
  for (const raft::NodeId id : ids) {
    ask(id, request, patience, [gathering, id](base::Result<PeerAnswer> answer) {
      if (answer) gathering->answers[id] = *std::move(answer);
      if (--gathering->missing == 0) gathering->then(std::move(gathering->answers));
    });
  }
}

void PeerNetwork::ask_others(const net::OutgoingRequest& request, base::Duration patience, std::move_only_function<void(PeerAnswers)> then) {
  std::vector<raft::NodeId> others;
  const auto facts = member_->facts();
  for (const auto& [id, member] : facts->membership.members())
    if (id != member_->state().member_id) others.push_back(id);
  ask_all(others, request, patience, [cluster = member_->state().cluster_id, then = std::move(then)](PeerAnswers answers) mutable {
    std::erase_if(answers, [cluster](const auto& answer) { return !answer.second.is_of_cluster(cluster); });
    then(std::move(answers));
  });
}

void PeerNetwork::ask_known(const net::OutgoingRequest& request, base::Duration patience, std::move_only_function<void(PeerAnswers)> then) {
  std::vector<raft::NodeId> known;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, urls] : urls_) known.push_back(id);
  }
  ask_all(known, request, patience, std::move(then));
}

void PeerNetwork::send(std::vector<raft::Message> messages) {
  if (!transport_) return;
  std::erase_if(messages, [this](const raft::Message& message) { return !filters_.admits_outgoing(message); });
  const auto ordinary = std::ranges::stable_partition(messages, [](const raft::Message& message) { return message.type != raft::MessageType::kSnap; });
  for (raft::Message& message : ordinary) send_snapshot(std::move(message));
  messages.erase(ordinary.begin(), messages.end());
  if (!messages.empty()) transport_->send(std::move(messages));
}

bool PeerNetwork::may_offer_snapshot(raft::NodeId to) {
  const base::Instant now = clock_.now();
  const std::lock_guard lock(mutex_);
  std::erase_if(next_offers_, [now](const auto& offer) { return offer.second <= now; });
  if (next_offers_.contains(to)) return false;
  if (member_->disk_space_of(to) == DiskSpace::kNone) next_offers_[to] = now + kOfferPause;
  return true;
}

// The receiver is out of service already, so the quorum may depend on this member. It stays, and lets another one send.
void PeerNetwork::snapshot_unreadable(raft::NodeId to, const base::Error& error) {
  {
    const std::lock_guard lock(mutex_);
    next_offers_[to] = clock_.now() + kPauseAfterBadRead;
  }
  if (base::storage_fault(error) == base::StorageFault::kCorrupt) events_.on_corruption(error);
  member_->cluster().raft_status([this](raft::Status status) {
    std::erase_if(status.progress, [this](const raft::ProgressStatus& follower) {
      return !active_since(follower.id) || member_->disk_space_of(follower.id) == DiskSpace::kNone;
    });
    member_->cluster().move_leader(next_donor(status), clock_.now() + config_.election_timeout, [](const base::Result<>&) {});
  });
}

void PeerNetwork::send_snapshot(raft::Message message) {
  if (!may_offer_snapshot(message.to)) return member_->snapshot_sent(message.to, false, 0);
  member_->send_snapshot([this, message = std::make_shared<raft::Message>(std::move(message))](base::Result<OutgoingSnapshot> begun) {
    const raft::NodeId to = message->to;
    // Wrong data must not spread.
    if (begun && !member_->state().diverged && transfers_->begin(std::move(*message), *std::move(begun))) return;
    member_->snapshot_sent(to, false, 0);
  });
}

void PeerNetwork::ask_about_leases(raft::NodeId leader, std::string path, const google::protobuf::MessageLite& message, Done<PeerAnswer> done) {
  ask(leader, post(std::move(path), message), kLeasePatience + config_.election_timeout, std::move(done));
}

void PeerNetwork::renew_lease(raft::NodeId leader, lease::LeaseId id, Done<std::int64_t> done) {
  io_[0].post([this, leader, id, done = std::move(done)]() mutable { renewals_.renew(leader, id, std::move(done)); });
}

void PeerNetwork::time_to_live(raft::NodeId leader, const etcdserverpb::LeaseTimeToLiveRequest& request, Done<etcdserverpb::LeaseTimeToLiveResponse> done) {
  leasepb::LeaseInternalRequest question;
  *question.mutable_leasetimetoliverequest() = request;
  ask_about_leases(leader, "/leases/internal", question, [id = request.id(), done = std::move(done)](base::Result<PeerAnswer> answer) mutable {
    if (!answer) return done(answer.error());
    etcdserverpb::LeaseTimeToLiveResponse none;
    none.set_id(id);
    none.set_ttl(-1);
    if (answer->status == 404) return done(std::move(none));
    leasepb::LeaseInternalResponse response;
    if (answer->status != 200 || !response.ParseFromString(answer->body)) return done(base::Error(lease::Errc::kNotPrimary));
    done(std::move(*response.mutable_leasetimetoliveresponse()));
  });
}

void PeerNetwork::versions(std::vector<raft::NodeId> members, Done<MemberVersions> done) {
  ask_all(members, {.target = "/version"}, kVersionPatience, [members, done = std::move(done)](const PeerAnswers& answers) mutable {
    MemberVersions versions;
    for (const raft::NodeId id : members) {
      const auto answer = answers.find(id);
      versions[id] = answer == answers.end() ? std::nullopt : version_in(answer->second);
    }
    done(std::move(versions));
  });
}

base::Result<> PeerNetwork::receive(raft::Message message) {
  if (message.term > member_->state().term + kLargestTermJump) return base::Error(transport::Errc::kMalformed);
  if (filters_.admits_incoming(message) && !member_->receive(std::move(message))) return base::Error(transport::Errc::kOverloaded);
  return {};
}

bool PeerNetwork::is_removed(raft::NodeId id) const { return member_->facts()->membership.removed(id); }
void PeerNetwork::peer_unreachable(raft::NodeId id) { member_->raft_loop().peer_unreachable(id); }
void PeerNetwork::process_ended(raft::NodeId id) { member_->raft_loop().process_ended(id); }
void PeerNetwork::proposal_not_sent(const raft::Message& message) { member_->raft_loop().proposal_not_sent(message); }
void PeerNetwork::removed_from_cluster() {
  if (filters_.admits_removal() && events_.on_removed) events_.on_removed();
}
void PeerNetwork::snapshot_sent(raft::NodeId to, raft::Index index, bool taken) { member_->snapshot_sent(to, taken, index); }

base::Result<std::unique_ptr<transport::IncomingSnapshot>> PeerNetwork::begin_snapshot(raft::Message message, transport::DatabaseForm form) {
  ETCDPP_TRY(filters_.admit_snapshot(message));
  if (member_->deletion_detector().detected()) return base::Error(Errc::kFilesDeleted);
  if (member_->wal_loop().room() == DiskSpace::kNone) return base::Error(Errc::kDiskFull);
  ETCDPP_ASSIGN(auto received, member_->snapshot_installer().begin(member_->state().cluster_id, message.snapshot->metadata, form));
  return std::make_unique<Arriving>(*member_, std::move(received), std::move(message), most_received_bytes_);
}

}  // namespace etcdpp::server
