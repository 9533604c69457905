#include <etcdpp/peering/replacements.h>

#include <algorithm>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/config/url.h>
#include <etcdpp/peering/peer_network.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

constexpr base::Duration kConfirmationPatience = std::chrono::seconds(2);
constexpr base::Duration kPromotionPause = std::chrono::milliseconds(250);

}  // namespace

net::OutgoingRequest wish_request(const ReplacementWish& wish) {
  net::OutgoingRequest request;
  request.method = "POST";
  request.target = kReplacePath;
  request.body = encode_wish(wish);
  return request;
}

Replacements::Replacements(const Basics& basics, const Cluster& cluster, base::Env& env, PeerNetwork& network,
                           net::IoThread& thread, const MemberChanges& changes)
    : basics_(basics), cluster_(cluster), env_(env), network_(network), thread_(thread), changes_(changes) {
  network_.http().handle(kReplacePath, [this](net::HttpExchangePtr exchange) { answer(std::move(exchange)); });
  network_.http().handle(kWishPath, [this](net::HttpExchangePtr exchange) {
    exchange->respond(own_wish_ ? net::HttpResponse::json(200, encode_wish(*own_wish_))
                                : net::HttpResponse::text(404, "this member does not ask for a new id\n"));
  });
  own_wish_ = read_wish(env_, basics_.config);
  if (!own_wish_) return;
  own_wish_->new_id = cluster_.state().member_id;
  own_wish_->votes = own_wish_->votes && basics_.config.self_repair == "replace";
  in_progress_ = true;
  thread_.arm(*this, basics_.clock.now() + kPromotionPause);
}

std::optional<std::string> Replacements::objection(const net::HttpRequest& request, const ReplacementWish& wish) const {
  if (!cluster_.state().auth_enabled) return std::nullopt;
  const bool confirms_with_tls = std::ranges::all_of(wish.peer_urls, [](const std::string& url) {
    return url.starts_with("https://") || url.starts_with("unixs://");
  });
  if (request.tls && request.tls->verified && confirms_with_tls) return std::nullopt;
  return "authentication is on, so a member can ask for a new id only with mutual TLS between the members "
         "(--peer-client-cert-auth)";
}

void Replacements::answer(net::HttpExchangePtr exchange) {
  const net::HttpRequest& request = exchange->request();
  const auto refuse = [&](unsigned status, const std::string& why) {
    exchange->respond(net::HttpResponse::text(status, why));
  };
  if (request.method != "POST") return exchange->respond(net::method_not_allowed("POST"));
  const auto wish = decode_wish(request.body);
  const auto is_url = [](const std::string& url) { return config::parse_url(url).has_value(); };
  if (!wish || wish->peer_urls.empty() || !std::ranges::all_of(wish->peer_urls, is_url))
    return refuse(400, "this is no request for a new id");
  if (wish->cluster_id != cluster_.state().cluster_id) return refuse(412, "cluster ID mismatch");
  if (!cluster_.state().is_leader()) return refuse(421, "only the leader gives a new id");
  if (const auto never = objection(request, *wish)) return refuse(403, *never);
  if (std::exchange(stepping_, true)) return refuse(503, "the leader is making another step");

  Done<void> done = [this, exchange = std::move(exchange)](const base::Result<>& stepped) {
    stepping_ = false;
    exchange->respond(net::HttpResponse::text(stepped ? 200 : 503, stepped ? "" : stepped.error().message()));
  };
  // After this round, the members here are those of the cluster.
  cluster_.read_indexer().request(
      [this, wish = *wish, done = std::move(done)](const base::Result<>& current) mutable {
        if (!current) return done(current);
        if (const auto step = next_step(wish); !step) return done(step.error());
        confirm(wish, std::move(done));
      },
      thread_, basics_.clock.now() + basics_.config.request_timeout());
  cluster_.wake_core();
}

base::Result<ReplacementStep> Replacements::next_step(const ReplacementWish& wish) const {
  return next_replacement_step(cluster_.facts()->membership, wish, changes_.connections(), changes_.max_learners());
}

void Replacements::confirm(const ReplacementWish& wish, Done<void> done) {
  network_.ask_at(wish.peer_urls, {.target = kWishPath}, kConfirmationPatience,
                  [this, wish, done = std::move(done)](const base::Result<PeerAnswer>& told) mutable {
                    if (told && told->status == 200 && decode_wish(told->body) == wish)
                      return make_step(wish, std::move(done));
                    done(base::Error(Errc::kCannotJoin, "the leader gets no confirmation at the member's peer URL" +
                                                            (told ? "" : ": " + told.error().message())));
                  });
}

void Replacements::make_step(const ReplacementWish& wish, Done<void> done) {
  const auto step = next_step(wish);
  if (!step) return done(step.error());
  const auto logged = [&](const char* what) {
    return [this, what, wish, done = std::move(done)](const auto& outcome) mutable {
      if (!outcome) return done(outcome.error());
      basics_.logger.warn(what, {{"old-member-id", base::hex(wish.old_id)}, {"peer-urls", wish.peer_urls}});
      done({});
    };
  };
  switch (step->kind) {
    case ReplacementStep::Kind::kRemove:
      changes_.remove(step->id, thread_, logged("removed a member that has lost its data, at its own request"));
      break;
    case ReplacementStep::Kind::kAdd:
      changes_.add(wish.peer_urls, true, thread_, logged("added a learner in the place of that member"));
      break;
    case ReplacementStep::Kind::kPromote:
      changes_.promote(step->id, thread_, logged("promoted the learner that has replaced a member"));
      break;
    case ReplacementStep::Kind::kJoin:
    case ReplacementStep::Kind::kDone:
      return done({});
  }
  cluster_.wake_core();
}

void Replacements::on_timer() {
  const MemberState& state = cluster_.state();
  // Until it is published, the member may still be applying the past.
  if (!state.published) return thread_.arm(*this, thread_.now() + kPromotionPause);
  if (state.learner && own_wish_->votes) return ask_for_promotion();
  if (own_wish_->old_id != state.member_id)
    basics_.logger.info("this member is back under a new id", {{"old-member-id", base::hex(own_wish_->old_id)},
                                                               {"local-member-id", base::hex(state.member_id)},
                                                               {"is-learner", state.learner.load()}});
  // If the file stays, the next start comes here again.
  static_cast<void>(env_.remove(wish_path(basics_.config)));
  own_wish_.reset();
  in_progress_ = false;
}

void Replacements::ask_for_promotion() {
  network_.ask(cluster_.state().leader, wish_request(*own_wish_), basics_.config.request_timeout(),
               [this](const base::Result<PeerAnswer>& told) {
                 if (!told && told.error().code == Errc::kStopped) return;
                 thread_.arm(*this, thread_.now() + kPromotionPause);
                 if (!told || told->status == 200) return;
                 const std::string why =
                     told->status == 404 ? "the leader is not etcdpp; run `etcdppctl member promote`" : told->body;
                 if (std::exchange(last_refusal_, why) != why)
                   basics_.logger.warn("this learner is not promoted yet", {{"reason", why}});
               });
}

}  // namespace etcdpp::server
