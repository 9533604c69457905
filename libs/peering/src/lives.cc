#include <etcdpp/peering/lives.h>

#include <algorithm>
#include <string>
#include <utility>

#include <etcdpp/archive/names.h>
#include <etcdpp/base/random.h>
#include <etcdpp/config/source_address.h>

#include "questions.h"

namespace etcdpp::server {
namespace {

/// GET tells the known life, or nothing. POST tells one that is later than the life in its body.
constexpr const char* kLifePath = "/etcdpp/life";
constexpr base::Duration kLifePatience = std::chrono::seconds(2);
constexpr base::Duration kNewLifePatience = std::chrono::seconds(10);

std::string text_of_life(const std::optional<archive::Life>& life) {
  return life ? archive::folder_of(*life) : "";
}

}  // namespace

Lives::Lives(const Basics& basics, const Cluster& cluster, base::Env& env, std::shared_ptr<net::Tls> tls)
    : basics_(basics),
      cluster_(cluster),
      env_(env),
      tls_(std::move(tls)),
      life_(of_this_cluster(archive::read_life(env, basics.config.effective_data_dir()))) {
  // The former members may go on with the old one.
  if (known() && basics.config.force_new_cluster) begin_after(known());
}

std::optional<archive::Life> Lives::of_this_cluster(const std::optional<archive::Life>& life) const {
  return life && life->cluster_id == cluster_.state().cluster_id ? life : std::nullopt;
}

std::optional<archive::Life> Lives::known() const {
  const std::lock_guard lock(mutex_);
  return life_;
}

archive::Life Lives::adopt(const archive::Life& life, const std::optional<archive::Life>& unless_after) {
  const std::lock_guard changing(changing_);
  if (const auto present = known(); present > unless_after || present == life) return *present;
  if (const auto written = archive::write_life(env_, basics_.config.effective_data_dir(), life); !written)
    basics_.logger.warn("the life of the archive was not noted, so the next start may begin another one",
                        {{"error", written.error().message()}});
  const std::lock_guard lock(mutex_);
  life_ = life;
  return life;
}

archive::Life Lives::begin_after(const std::optional<archive::Life>& ended) {
  const std::int64_t time = std::max(basics_.clock.wall_milliseconds(), ended ? ended->began_milliseconds + 1 : 0);
  return adopt({time, cluster_.state().cluster_id, base::random_seed()}, ended);
}

void Lives::add_endpoint(net::HttpServer& peer_port, ReaderPool& readers) {
  peer_port.handle(kLifePath, [this, &readers](net::HttpExchangePtr exchange) {
    const net::HttpRequest& request = exchange->request();
    if (request.header("X-Etcd-Cluster-ID") != base::hex(cluster_.state().cluster_id))
      return exchange->respond(net::HttpResponse::text(412, "cluster ID mismatch"));
    if (request.method == "GET") return exchange->respond(net::HttpResponse::text(200, text_of_life(known())));
    if (request.method != "POST") return exchange->respond(net::method_not_allowed());
    // If there is no room for the job, the exchange answers with an error.
    const auto ended = archive::parse_life(request.body);
    auto& home = exchange->executor();
    readers.run([this, ended, &home, exchange = std::move(exchange)]() mutable {
      home.post([text = text_of_life(begin_after(ended)), exchange = std::move(exchange)] {
        exchange->respond(net::HttpResponse::text(200, text));
      });
    });
  });
}

archive::Life Lives::agree(const std::optional<archive::Life>& ended) {
  const MemberState& state = cluster_.state();
  const auto facts = cluster_.facts();
  const net::HttpHeaders headers{{"X-Etcd-Cluster-ID", base::hex(state.cluster_id)}};
  Questions questions(basics_.clock, tls_, config::peer_source_address(basics_.config));
  std::optional<archive::Life> latest = known();
  const MemberRecord* founder = nullptr;
  for (const auto& [id, member] : facts->membership.members()) {
    if (id != state.member_id) {
      const auto told = questions.ask(member.peer_urls, {.target = kLifePath, .headers = headers}, kLifePatience);
      if (!told || told->status != 200) continue;
      latest = std::max(latest, of_this_cluster(archive::parse_life(told->body)));
    }
    if (founder == nullptr || id == state.leader) founder = &member;
  }
  if (latest <= ended && founder != nullptr && founder->id != state.member_id) {
    const net::OutgoingRequest begin{
        .method = "POST", .target = kLifePath, .headers = headers, .body = text_of_life(ended)};
    if (const auto told = questions.ask(founder->peer_urls, begin, kNewLifePatience))
      latest = of_this_cluster(archive::parse_life(told->body));
  }
  return latest > ended ? adopt(*latest, latest) : begin_after(ended);
}

}  // namespace etcdpp::server
