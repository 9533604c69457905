#include <etcdpp/peering/join/new_id.h>

#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <thread>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/config/identity.h>
#include <etcdpp/config/restored_cluster_id.h>
#include <etcdpp/config/source_address.h>
#include <etcdpp/member_tls/ports.h>
#include <etcdpp/peering/repair_rules.h>
#include <etcdpp/peering/replacements.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/replacement.h>

#include "client/running_cluster.h"
#include "repair/health_request.h"

namespace etcdpp::server {

namespace {

constexpr base::Duration kMemberListTimeout = std::chrono::seconds(2);
constexpr base::Duration kReplacementRetryInterval = std::chrono::milliseconds(250);

/// Serves the peer port while the member has no ID, only to let the leader confirm the replacement request.
class ConfirmationServer {
 public:
  explicit ConfirmationServer(const base::Clock& clock) : thread_(1, clock, "replace") {
    http_.handle(kPendingReplacementPath, [this](net::HttpExchangePtr exchange) {
      const std::lock_guard lock(mutex_);
      exchange->respond(net::HttpResponse::json(200, request_));
    });
    thread_.start();
  }

  base::Result<> open(const config::Config& config, const std::shared_ptr<net::Tls>& tls, base::Logger& logger) {
    const net::ListenerSecurity security{.tls = tls, .check_address = !config.peer_tls.skip_client_san_verification};
    ETCDPP_ASSIGN(listeners_, bind_ports(config.listen_peer_urls, thread_, {nullptr, &http_}, {}, logger, security));
    for (const auto& listener : listeners_) listener->start();
    return {};
  }
  void set_request(const ReplacementRequest& request) {
    const std::lock_guard lock(mutex_);
    request_ = encode_replacement(request);
  }

 private:
  std::mutex mutex_;
  std::string request_ ETCDPP_GUARDED_BY(mutex_);
  net::HttpServer http_;
  net::IoThreads thread_;
  Listeners listeners_;
};

class NewId {
 public:
  NewId(const config::Config& config, base::Env& env, const std::shared_ptr<net::Tls>& tls, const base::Clock& clock,
        base::Logger& logger)
      : config_(config),
        env_(env),
        tls_(tls),
        logger_(logger),
        questions_(clock, tls, config::peer_source_address(config)),
        port_(clock),
        request_(read_replacement(env, config).value_or(ReplacementRequest{})) {}

  base::Result<std::optional<Joining>> get() {
    ETCDPP_TRY(read_flags());
    std::optional<RunningCluster> cluster = ask_members();
    if (!cluster && request_.old_id == raft::kNone) return std::nullopt;
    ETCDPP_TRY(port_.open(config_, tls_, logger_));
    for (;; cluster = ask_members()) {
      if (cluster) {
        ETCDPP_TRY(update_request(*cluster));
        if (const MemberRecord* const next = successor_in(*cluster)) return join_as(next->id, *cluster, logger_);
        ETCDPP_TRY(request_.peer_urls.empty() ? check_removal() : ask_leader(*cluster));
      } else {
        wait_because("no other member of its cluster answers");
      }
      std::this_thread::sleep_for(kReplacementRetryInterval);
    }
  }

 private:
  base::Result<> read_flags() {
    ETCDPP_ASSIGN(const config::InitialCluster flags, config_.members());
    for (const auto& [name, urls] : flags) {
      const std::vector<std::string> texts = config::url_texts(urls);
      if (name != config_.name) others_.push_back(texts);
    }
    if (config_.initial_cluster_state == "existing") return {};
    ETCDPP_ASSIGN(const auto identity, config::bootstrap_identity(flags, config_.initial_cluster_token));
    founded_cluster_ = identity.cluster_id;
    return {};
  }

  bool is_founder_of(const RunningCluster& cluster) const {
    return founded_cluster_ &&
           (cluster.id == *founded_cluster_ || config::is_restored_cluster_id(cluster.id, *founded_cluster_));
  }

  bool has_own_urls(const MemberRecord& member) const {
    if (!request_.peer_urls.empty()) return std::ranges::is_permutation(member.peer_urls, request_.peer_urls);
    return same_urls(member.peer_urls, config::url_texts(config_.initial_advertise_peer_urls));
  }

  /// The member that this one was, according to the cluster.
  const MemberRecord* former_self_in(const RunningCluster& cluster) const {
    const auto found = std::ranges::find_if(cluster.members, [&](const MemberRecord& member) {
      return member.id == request_.old_id ||
             (!member.client_urls.empty() && member.name == config_.name && has_own_urls(member));
    });
    return found == cluster.members.end() ? nullptr : &*found;
  }

  const MemberRecord* successor_in(const RunningCluster& cluster) const {
    const auto found = std::ranges::find_if(cluster.members, [this](const MemberRecord& member) {
      return member.id != request_.old_id && !member.started() && has_own_urls(member);
    });
    return found == cluster.members.end() ? nullptr : &*found;
  }

  std::optional<RunningCluster> ask_members() {
    const auto is_own = [this](const RunningCluster& cluster) {
      if (request_.old_id != raft::kNone) return cluster.id == request_.cluster_id;
      // With another token, the operator wants a new cluster.
      return (!founded_cluster_ || is_founder_of(cluster)) && former_self_in(cluster) != nullptr;
    };
    // The leader's list comes first, because that of a member which is cut off may be old.
    std::vector<std::string> urls = preferred_urls_;
    for (const auto& other : others_) urls.insert(urls.end(), other.begin(), other.end());
    auto cluster = find_cluster(questions_, urls, kMemberListTimeout, is_own);
    return cluster && is_own(*cluster) ? cluster : std::nullopt;
  }

  base::Result<> update_request(const RunningCluster& cluster) {
    if (const MemberRecord* const self = former_self_in(cluster)) {
      // An initial member was a voter, even if it lost its data again while it was a learner.
      const ReplacementRequest renewed{.cluster_id = cluster.id,
                                       .old_id = self->id,
                                       .peer_urls = self->peer_urls,
                                       .votes = request_.votes || !self->is_learner || is_founder_of(cluster)};
      if (std::exchange(request_, renewed) != renewed) {
        logger_.warn("this member has run before, and its data are lost; it asks the leader for a new id",
                     {{"old-member-id", base::hex(request_.old_id)}, {"data-dir", config_.effective_data_dir()}});
        ETCDPP_TRY(write_replacement(env_, config_, request_));
      }
    }
    port_.set_request(request_);
    return {};
  }

  /// One peer does not list the old ID, but it may be lagging. Fails if the others confirm the removal.
  base::Result<> check_removal() {
    std::vector<PeerHealth> peers;
    for (const auto& urls : others_) {
      peers.push_back(ask_health(questions_, urls, request_.cluster_id));
      if (std::ranges::count(peers.back().members, request_.old_id, &MemberRecord::id) != 0) preferred_urls_ = urls;
    }
    if (proves_removal(peers, request_.old_id, others_.size() + 1))
      return base::Error(Errc::kRemovedMember,
                         "to add this machine again, run `etcdppctl member add`, and start it again");
    wait_because("a peer does not list this member; if it was removed, run `etcdppctl member add`");
    return {};
  }

  base::Result<> ask_leader(const RunningCluster& cluster) {
    for (const MemberRecord& member : cluster.members) {
      if (member.is_learner || has_own_urls(member)) continue;
      const auto response = questions_.ask(member.peer_urls, replacement_post(request_), config_.request_timeout());
      if (!response || (response->status != 200 && response->status != 403 && response->status != 503)) continue;
      preferred_urls_ = member.peer_urls;
      if (response->status == 403)
        return base::Error(Errc::kCannotJoin,
                           fmt::format("member {0:x} has lost its data, and the leader refuses it a new id: {1}; run "
                                       "`etcdppctl member replace {0:x}`, and start it again",
                                       request_.old_id, response->body));
      if (response->status == 503) wait_because(response->body);
      return {};
    }
    preferred_urls_.clear();
    wait_because(
        "the others have no leader, or one that is not etcdpp; `etcdppctl member replace` works under any leader");
    return {};
  }

  void wait_because(const std::string& reason) {
    if (std::exchange(reason_, reason) != reason)
      logger_.warn("this member waits for its new id", {{"reason", reason}});
  }

  const config::Config& config_;
  base::Env& env_;
  const std::shared_ptr<net::Tls> tls_;
  base::Logger& logger_;
  Questions questions_;
  ConfirmationServer port_;
  ReplacementRequest request_;
  std::vector<std::vector<std::string>> others_;  // the peer URLs of each
  std::vector<std::string> preferred_urls_;
  /// The id that the flags give, with --initial-cluster-state=new.
  std::optional<std::uint64_t> founded_cluster_;
  std::string reason_;
};

}  // namespace

base::Result<std::optional<Joining>> ask_for_new_id(const config::Config& config, base::Env& env,
                                                    const std::shared_ptr<net::Tls>& tls, const base::Clock& clock,
                                                    base::Logger& logger) {
  return NewId(config, env, tls, clock, logger).get();
}

}  // namespace etcdpp::server
