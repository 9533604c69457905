#include <etcdpp/peering/peer_endpoints.h>

#include <charconv>
#include <memory>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <etcdpp/auth/errc.h>
#include <etcdpp/lease/errc.h>
#include <etcdpp/member/member.h>
#include <etcdpp/peering/corruption_checks.h>
#include <etcdpp/peering/lease_batches.h>
#include <etcdpp/peering/shadow/shadow.h>
#include <etcdpp/peering/state_watch.h>
#include <etcdpp/peering/version_endpoint.h>
#include <etcdpp/state/errc.h>

#include <leasepb/lease.pb.h>

namespace etcdpp::server {

namespace {

constexpr std::size_t kLargestLeaseRequest = 64 * 1024;

/// The handlers. The HTTP server owns them.
class PeerEndpoints : public std::enable_shared_from_this<PeerEndpoints> {
 public:
  PeerEndpoints(Member& member, const KeyHasher& hasher, const MemberChanges& changes, CheckRootToken check_root)
      : member_(member), basics_(member.basics()), cluster_(member.cluster()), hasher_(hasher), changes_(changes), check_root_(std::move(check_root)) {}

  void members(net::HttpExchangePtr exchange) const {
    if (refuse_method(*exchange, "GET")) return;
    answer_members(*exchange);
  }

  void promote(net::HttpExchangePtr exchange) const {
    if (refuse_method(*exchange, "POST")) return;
    const std::string text = exchange->request().path.substr(std::string_view(kPromote).size());
    std::uint64_t id = 0;
    const auto [behind, failed] = std::from_chars(text.data(), text.data() + text.size(), id);
    if (failed != std::errc() || behind != text.data() + text.size()) return answer(*exchange, 404, "member " + text + " not found in cluster");
    if (const auto allowed = check_root_(exchange->request().header("Authorization")); !allowed) {
      basics_.logger.warn("failed to promote a member", {{"error", allowed.error().message()}, {"remote", exchange->request().peer}});
      return answer(*exchange, allowed.error().code == auth::Errc::kInvalidToken ? 401 : 403, allowed.error().message());
    }
    net::Executor& home = exchange->executor();
    changes_.promote(id, home, [self = shared_from_this(), exchange = std::move(exchange)](const base::Result<>& promoted) {
      if (promoted) return self->answer_members(*exchange);
      const std::error_code code = promoted.error().code;
      if (code == Errc::kMembershipIdNotFound || code == Errc::kMembershipIdRemoved) return self->answer(*exchange, 404, code.message());
      if (code == Errc::kLearnerNotReady || code == Errc::kMembershipNotLearner) return self->answer(*exchange, 412, code.message());
      self->basics_.logger.warn("failed to promote a member", {{"error", promoted.error().message()}});
      exchange->respond(net::HttpResponse::json(500, R"({"message":"Internal Server Error"})"));
    });
  }

  void hash_kv(net::HttpExchangePtr exchange) const {
    if (refuse_method(*exchange, "GET")) return;
    // etcd raises the CORRUPT alarm for any member's wrong hash, but only logs a refusal.
    if (cluster_.state().shadow || (basics_.config.shadow && cluster_.state().diverged)) return answer(*exchange, 403, "an etcdpp shadow takes no part in corruption checks");
    const std::string_view asked = exchange->request().header("X-Etcd-Cluster-ID");
    if (!asked.empty() && asked != base::hex(cluster_.state().cluster_id)) return answer(*exchange, 412, "cluster ID mismatch");
    const auto request = nlohmann::json::parse(exchange->request().body, nullptr, false);
    if (!request.is_object()) return answer(*exchange, 400, "error unmarshalling request");
    const auto revision = request.find("revision");
    if (revision != request.end() && !revision->is_number_integer()) return answer(*exchange, 400, "error unmarshalling request");
    net::Executor& home = exchange->executor();
    const std::uint64_t applied = cluster_.state().applied;
    hasher_.hash(revision == request.end() ? 0 : revision->get<std::int64_t>(), home,
                 [self = shared_from_this(), applied, exchange = std::move(exchange)](const base::Result<KeyHasher::Hash>& hash) {
                   if (!hash) return self->answer(*exchange, 400, hash.error().code.message());
                   nlohmann::ordered_json document{{"header", {{"revision", hash->current_revision}}}};
                   // As in etcd, zeros are left out.
                   if (hash->of_keys.hash != 0) document["hash"] = hash->of_keys.hash;
                   if (hash->of_keys.compact_revision != 0) document["compact_revision"] = hash->of_keys.compact_revision;
                   if (hash->of_keys.revision != 0) document["hash_revision"] = hash->of_keys.revision;
                   net::HttpResponse response = net::HttpResponse::json(200, document.dump());
                   response.headers.emplace_back(kAppliedIndexHeader, std::to_string(applied));
                   self->respond(*exchange, std::move(response));
                 });
  }

  void renew_lease(net::HttpExchangePtr exchange) const {
    etcdserverpb::LeaseKeepAliveRequest request;
    if (!read_lease_request(*exchange, request)) return;
    member_.renew_lease_for_peer(request.id(), [self = shared_from_this(), id = request.id(), exchange = std::move(exchange)](base::Result<std::int64_t> ttl) mutable {
      net::Executor& home = exchange->executor();
      home.post([self, id, exchange = std::move(exchange), ttl = std::move(ttl)] {
        if (!ttl) return self->answer_lease_error(*exchange, ttl.error());
        if (*ttl == 0) return self->answer_lease_error(*exchange, base::Error(lease::Errc::kNotFound));
        etcdserverpb::LeaseKeepAliveResponse response;
        response.set_id(id);
        response.set_ttl(*ttl);
        answer_message(*exchange, response);
      });
    });
  }

  void time_to_live(net::HttpExchangePtr exchange) const {
    leasepb::LeaseInternalRequest request;
    if (!read_lease_request(*exchange, request)) return;
    member_.time_to_live_for_peer(
        request.leasetimetoliverequest(), [self = shared_from_this(), exchange = std::move(exchange)](base::Result<etcdserverpb::LeaseTimeToLiveResponse> lease) mutable {
          net::Executor& home = exchange->executor();
          home.post([self, exchange = std::move(exchange), lease = std::move(lease)]() mutable {
            if (!lease) return self->answer_lease_error(*exchange, lease.error());
            if (lease->grantedttl() == 0) return self->answer_lease_error(*exchange, base::Error(lease::Errc::kNotFound));
            leasepb::LeaseInternalResponse response;
            *response.mutable_leasetimetoliveresponse() = *std::move(lease);
            response.mutable_leasetimetoliveresponse()->mutable_header();
            answer_message(*exchange, response);
          });
        });
  }

  void downgrade_enabled(net::HttpExchangePtr exchange) const {
    if (refuse_method(*exchange, "GET")) return;
    net::Executor& home = exchange->executor();
    cluster_.read_indexer().request(
        [self = shared_from_this(), exchange = std::move(exchange)](const base::Result<>& confirmed) {
          if (!confirmed) return self->answer(*exchange, 500, "failed linearized read: " + confirmed.error().message());
          net::HttpResponse response = net::HttpResponse::text(200, self->cluster_.facts()->membership.downgrade().enabled ? "true" : "false");
          self->respond(*exchange, std::move(response));
        },
        home, basics_.clock.now() + basics_.config.request_timeout());
  }

  /// For StateWatch. etcd has no such path.
  void state_sums(net::HttpExchangePtr exchange) const {
    if (!refuse_method(*exchange, "GET")) respond(*exchange, net::HttpResponse::json(200, encode_sums(cluster_.state().member_id, member_.apply_loop().state_sums().told())));
  }

  /// For etcdppctl, because the member list has no client URL of a shadow.
  void shadow_urls(net::HttpExchangePtr exchange) const {
    if (refuse_method(*exchange, "GET")) return;
    std::string text = base::hex(cluster_.state().member_id);
    for (const config::Url& url : basics_.config.advertise_client_urls) text += " " + url.text();
    answer(*exchange, 200, text);
  }

  const Cluster& cluster() const { return cluster_; }
  static constexpr const char* kPromote = "/members/promote/";

 private:
  void respond(net::HttpExchange& exchange, net::HttpResponse response) const {
    response.headers.emplace_back("X-Etcd-Cluster-ID", base::hex(cluster_.state().cluster_id));
    exchange.respond(std::move(response));
  }
  void answer(net::HttpExchange& exchange, unsigned status, const std::string& text) const { respond(exchange, net::HttpResponse::text(status, text + "\n")); }
  static void answer_message(net::HttpExchange& exchange, const google::protobuf::MessageLite& message) {
    exchange.respond({200, {{"Content-Type", "application/protobuf"}}, message.SerializeAsString(), {}});
  }
  void answer_members(net::HttpExchange& exchange) const {
    std::string list;
    const auto facts = cluster_.facts();
    for (const auto& [id, member] : facts->membership.members()) list += (list.empty() ? "" : ",") + member_json(member);
    respond(exchange, net::HttpResponse::json(200, "[" + list + "]\n"));
  }
  void answer_lease_error(net::HttpExchange& exchange, const base::Error& error) const {
    if (error.code == lease::Errc::kNotFound) return answer(exchange, 404, error.code.message());
    if (error.code == Errc::kTimeoutWaitingForApply) return answer(exchange, 408, "waiting for node to catch up its applied index has timed out");
    answer(exchange, 400, error.code.message());
  }

  bool refuse_method(net::HttpExchange& exchange, std::string_view method) const {
    if (exchange.request().method == method) return false;
    respond(exchange, net::method_not_allowed(method));
    return true;
  }
  template <typename Request>
  bool read_lease_request(net::HttpExchange& exchange, Request& request) const {
    const net::HttpRequest& asked = exchange.request();
    if (asked.method != "POST") return answer(exchange, 405, "Method Not Allowed"), false;
    if (asked.body.size() > kLargestLeaseRequest) return answer(exchange, 413, "request body too large"), false;
    if (!request.ParseFromString(asked.body)) return answer(exchange, 400, "error unmarshalling request"), false;
    return true;
  }

  Member& member_;
  const Basics basics_;
  const Cluster cluster_;
  const KeyHasher& hasher_;
  const MemberChanges& changes_;
  const CheckRootToken check_root_;
};

}  // namespace

void add_peer_endpoints(net::HttpServer& server, Member& member, const KeyHasher& hasher, const MemberChanges& changes, CheckRootToken check_root, const Shadow* shadow) {
  const auto endpoints = std::make_shared<PeerEndpoints>(member, hasher, changes, std::move(check_root));
  const auto bind = [&endpoints](void (PeerEndpoints::*handler)(net::HttpExchangePtr) const) {
    return [endpoints, handler](net::HttpExchangePtr exchange) { (*endpoints.*handler)(std::move(exchange)); };
  };
  server.handle("/members", bind(&PeerEndpoints::members));
  server.handle(PeerEndpoints::kPromote, bind(&PeerEndpoints::promote));
  server.handle("/members/hashkv", bind(&PeerEndpoints::hash_kv));
  server.handle("/leases", bind(&PeerEndpoints::renew_lease));
  server.handle("/leases/internal", bind(&PeerEndpoints::time_to_live));
  add_lease_batch_endpoint(server, member);
  server.handle("/downgrade/enabled", bind(&PeerEndpoints::downgrade_enabled));
  server.handle("/etcdpp/state-sums", bind(&PeerEndpoints::state_sums));
  if (shadow != nullptr) server.handle("/etcdpp/shadow", bind(&PeerEndpoints::shadow_urls));
  server.handle("/version", [endpoints, shadow, held = member.basics().config.hold_cluster_version](net::HttpExchangePtr exchange) {
    if (shadow != nullptr && endpoints->cluster().state().shadow) return answer_as_version(endpoints->cluster(), std::move(exchange), shadow->version().text());
    answer_version(endpoints->cluster(), std::move(exchange), held);
  });
}

}  // namespace etcdpp::server
