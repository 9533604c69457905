#include <etcdpp/peering/replacements.h>

#include <algorithm>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/config/url.h>
#include <etcdpp/peering/peer_network.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

constexpr base::Duration kConfirmationTimeout = std::chrono::seconds(2);
constexpr base::Duration kPromotionRetryInterval = std::chrono::milliseconds(250);

}  // namespace

net::OutgoingRequest replacement_post(const ReplacementRequest& request) {
  net::OutgoingRequest http;
  http.method = "POST";
  http.target = kReplacePath;
  http.body = encode_replacement(request);
  return http;
}

Replacements::Replacements(const Basics& basics, const Cluster& cluster, base::Env& env, PeerNetwork& network,
                           net::IoThread& thread, const MemberChanges& changes, std::function<void()> on_finished)
    : basics_(basics),
      cluster_(cluster),
      env_(env),
      network_(network),
      thread_(thread),
      changes_(changes),
      on_finished_(std::move(on_finished)) {
  network_.http().handle(kReplacePath, [this](net::HttpExchangePtr exchange) { answer(std::move(exchange)); });
  network_.http().handle(kPendingReplacementPath, [this](net::HttpExchangePtr exchange) {
    exchange->respond(own_request_ ? net::HttpResponse::json(200, encode_replacement(*own_request_))
                                   : net::HttpResponse::text(404, "this member does not ask for a new id\n"));
  });
  own_request_ = read_replacement(env_, basics_.config);
  if (!own_request_) return;
  own_request_->new_id = cluster_.state().member_id;
  own_request_->votes = own_request_->votes && basics_.config.self_repair == "replace";
  in_progress_ = true;
  thread_.arm(*this, basics_.clock.now() + kPromotionRetryInterval);
}

std::optional<std::string> Replacements::permanent_refusal(const net::HttpRequest& http,
                                                           const ReplacementRequest& request) const {
  if (!cluster_.state().auth_enabled) return std::nullopt;
  const bool confirms_with_tls = std::ranges::all_of(request.peer_urls, [](const std::string& url) {
    return url.starts_with("https://") || url.starts_with("unixs://");
  });
  if (http.tls && http.tls->verified && confirms_with_tls) return std::nullopt;
  return "authentication is on, so a member can ask for a new id only with mutual TLS between the members "
         "(--peer-client-cert-auth)";
}

void Replacements::answer(net::HttpExchangePtr exchange) {
  const net::HttpRequest& http = exchange->request();
  const auto refuse = [&](unsigned status, const std::string& why) {
    exchange->respond(net::HttpResponse::text(status, why));
  };
  if (http.method != "POST") return exchange->respond(net::method_not_allowed("POST"));
  const auto request = decode_replacement(http.body);
  const auto is_url = [](const std::string& url) { return config::parse_url(url).has_value(); };
  if (!request || request->peer_urls.empty() || !std::ranges::all_of(request->peer_urls, is_url))
    return refuse(400, "the body is not a valid replacement request");
  if (request->cluster_id != cluster_.state().cluster_id) return refuse(412, "cluster ID mismatch");
  if (!cluster_.state().is_leader()) return refuse(421, "only the leader gives a new id");
  if (const auto never = permanent_refusal(http, *request)) return refuse(403, *never);
  if (std::exchange(stepping_, true)) return refuse(503, "the leader is busy with another replacement step");

  Done<void> done = [this, exchange = std::move(exchange)](const base::Result<>& stepped) {
    stepping_ = false;
    exchange->respond(net::HttpResponse::text(stepped ? 200 : 503, stepped ? "" : stepped.error().message()));
  };
  // After a ReadIndex round, the local membership is up to date.
  cluster_.read_indexer().request(
      [this, request = *request, done = std::move(done)](const base::Result<>& current) mutable {
        if (!current) return done(current);
        if (const auto step = next_step(request); !step) return done(step.error());
        confirm(request, std::move(done));
      },
      thread_, basics_.clock.now() + basics_.config.request_timeout());
}

base::Result<ReplacementStep> Replacements::next_step(const ReplacementRequest& request) const {
  return next_replacement_step(cluster_.facts()->membership, request, changes_.connections(), changes_.max_learners());
}

void Replacements::confirm(const ReplacementRequest& request, Done<void> done) {
  network_.ask_at(request.peer_urls, {.target = kPendingReplacementPath}, kConfirmationTimeout,
                  [this, request, done = std::move(done)](const base::Result<PeerAnswer>& response) mutable {
                    if (response && response->status == 200 && decode_replacement(response->body) == request)
                      return make_step(request, std::move(done));
                    done(base::Error(Errc::kCannotJoin, "the leader gets no confirmation at the member's peer URL" +
                                                            (response ? "" : ": " + response.error().message())));
                  });
}

void Replacements::make_step(const ReplacementRequest& request, Done<void> done) {
  const auto step = next_step(request);
  if (!step) return done(step.error());
  const auto logged = [&](const char* what) {
    return [this, what, request, done = std::move(done)](const auto& outcome) mutable {
      if (!outcome) return done(outcome.error());
      basics_.logger.warn(what, {{"old-member-id", base::hex(request.old_id)}, {"peer-urls", request.peer_urls}});
      done({});
    };
  };
  switch (step->kind) {
    case ReplacementStep::Kind::kRemove:
      changes_.remove(step->id, thread_, logged("removed a member that has lost its data, at its own request"));
      break;
    case ReplacementStep::Kind::kAdd:
      changes_.add(request.peer_urls, true, thread_, logged("added a learner in the place of that member"));
      break;
    case ReplacementStep::Kind::kPromote:
      changes_.promote(step->id, thread_, logged("promoted the learner that has replaced a member"));
      break;
    case ReplacementStep::Kind::kJoin:
    case ReplacementStep::Kind::kDone:
      return done({});
  }
}

void Replacements::on_timer() {
  const MemberState& state = cluster_.state();
  // Until it is published, the member may still be applying old entries.
  if (!state.published) return thread_.arm(*this, thread_.now() + kPromotionRetryInterval);
  if (state.learner && own_request_->votes) return ask_for_promotion();
  if (own_request_->old_id != state.member_id)
    basics_.logger.info("this member is back under a new id", {{"old-member-id", base::hex(own_request_->old_id)},
                                                               {"local-member-id", base::hex(state.member_id)},
                                                               {"is-learner", state.learner.load()}});
  // If the file stays, the next start comes here again.
  static_cast<void>(env_.remove(replacement_path(basics_.config)));
  own_request_.reset();
  in_progress_ = false;
  on_finished_();
}

void Replacements::ask_for_promotion() {
  network_.ask(cluster_.state().leader, replacement_post(*own_request_), basics_.config.request_timeout(),
               [this](const base::Result<PeerAnswer>& response) {
                 if (!response && response.error().code == Errc::kStopped) return;
                 thread_.arm(*this, thread_.now() + kPromotionRetryInterval);
                 if (!response || response->status == 200) return;
                 const std::string why = response->status == 404
                                             ? "the leader is not etcdpp; run `etcdppctl member promote`"
                                             : response->body;
                 if (std::exchange(last_refusal_, why) != why)
                   basics_.logger.warn("this learner is not promoted yet", {{"reason", why}});
               });
}

}  // namespace etcdpp::server
