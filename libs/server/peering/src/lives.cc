#include <etcdpp/peering/lives.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include <etcdpp/archive/names.h>
#include <etcdpp/base/random.h>
#include <etcdpp/config/source_address.h>

#include "questions.h"

namespace etcdpp::server {
namespace {

/// GET tells the known life, or nothing. POST tells one that is later than the life in its body. PUT offers a life.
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
    const auto named = of_this_cluster(archive::parse_life(request.body));
    const bool offered = request.method == "PUT" && named;
    if (!offered && request.method != "POST") return exchange->respond(net::method_not_allowed());
    // If there is no room for the job, the exchange answers with an error.
    auto& home = exchange->executor();
    readers.run([this, named, offered, &home, exchange = std::move(exchange)]() mutable {
      const archive::Life life = offered ? adopt(*named, named) : begin_after(named);
      home.post([text = text_of_life(life), exchange = std::move(exchange)] {
        exchange->respond(net::HttpResponse::text(200, text));
      });
    });
  });
}

archive::Life Lives::agree(const std::optional<archive::Life>& ended) {
  const MemberState& state = cluster_.state();
  const auto facts = cluster_.facts();
  Questions questions(basics_.clock, tls_, config::peer_source_address(basics_.config));
  const auto ask = [&](const MemberRecord& member, const char* method, const std::optional<archive::Life>& life,
                       base::Duration patience) {
    const net::HttpHeaders headers{{"X-Etcd-Cluster-ID", base::hex(state.cluster_id)}};
    return questions.ask(member.peer_urls, {method, kLifePath, headers, text_of_life(life)}, patience);
  };
  std::optional<archive::Life> latest = known();
  std::map<const MemberRecord*, std::optional<archive::Life>> answers;
  const MemberRecord* founder = nullptr;
  for (const auto& [id, member] : facts->membership.members()) {
    if (id != state.member_id) {
      const auto told = ask(member, "GET", std::nullopt, kLifePatience);
      if (!told || told->status != 200) continue;
      answers[&member] = of_this_cluster(archive::parse_life(told->body));
      latest = std::max(latest, answers[&member]);
    }
    if (founder == nullptr || id == state.leader) founder = &member;
  }
  if (latest <= ended && answers.contains(founder))
    if (const auto told = ask(*founder, "POST", ended, kNewLifePatience))
      latest = of_this_cluster(archive::parse_life(told->body));
  const archive::Life life = latest > ended ? adopt(*latest, latest) : begin_after(ended);
  // The life must outlast the directory of this member, also if no other one has an archive.
  for (const auto& [member, theirs] : answers)
    if (theirs < life) static_cast<void>(ask(*member, "PUT", life, kLifePatience));
  return life;
}

}  // namespace etcdpp::server
