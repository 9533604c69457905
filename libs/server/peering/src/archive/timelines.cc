#include <etcdpp/peering/timelines.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include <etcdpp/archive/names.h>
#include <etcdpp/base/random.h>
#include <etcdpp/config/source_address.h>

#include "client/questions.h"

namespace etcdpp::server {
namespace {

/// GET tells the known timeline, or nothing. POST tells one that is later than the timeline in its body. PUT offers a
/// timeline.
constexpr const char* kTimelinePath = "/etcdpp/life";
constexpr base::Duration kTimelinePatience = std::chrono::seconds(2);
constexpr base::Duration kNewTimelinePatience = std::chrono::seconds(10);

std::string text_of_timeline(const std::optional<archive::Timeline>& timeline) {
  return timeline ? archive::folder_of(*timeline) : "";
}

}  // namespace

Timelines::Timelines(const Basics& basics, const Cluster& cluster, base::Env& env, std::shared_ptr<net::Tls> tls)
    : basics_(basics),
      cluster_(cluster),
      env_(env),
      tls_(std::move(tls)),
      timeline_(of_this_cluster(archive::read_timeline(env, basics.config.effective_data_dir()))) {
  // The former members may go on with the old one.
  if (known() && basics.config.force_new_cluster) begin_after(known());
}

std::optional<archive::Timeline> Timelines::of_this_cluster(const std::optional<archive::Timeline>& timeline) const {
  return timeline && timeline->cluster_id == cluster_.state().cluster_id ? timeline : std::nullopt;
}

std::optional<archive::Timeline> Timelines::known() const {
  const std::lock_guard lock(mutex_);
  return timeline_;
}

archive::Timeline Timelines::adopt(const archive::Timeline& timeline,
                                   const std::optional<archive::Timeline>& unless_after) {
  const std::lock_guard changing(changing_);
  if (const auto present = known(); present > unless_after || present == timeline) return *present;
  if (const auto written = archive::write_timeline(env_, basics_.config.effective_data_dir(), timeline); !written)
    basics_.logger.warn("failed to save the archive's timeline, so the next start may begin a new one",
                        {{"error", written.error().message()}});
  const std::lock_guard lock(mutex_);
  timeline_ = timeline;
  return timeline;
}

archive::Timeline Timelines::begin_after(const std::optional<archive::Timeline>& ended) {
  const std::int64_t time = std::max(basics_.clock.wall_milliseconds(), ended ? ended->began_milliseconds + 1 : 0);
  return adopt({time, cluster_.state().cluster_id, base::random_seed()}, ended);
}

void Timelines::add_endpoint(net::HttpServer& peer_port, ReaderPool& readers) {
  peer_port.handle(kTimelinePath, [this, &readers](net::HttpExchangePtr exchange) {
    const net::HttpRequest& request = exchange->request();
    if (request.header("X-Etcd-Cluster-ID") != base::hex(cluster_.state().cluster_id))
      return exchange->respond(net::HttpResponse::text(412, "cluster ID mismatch"));
    if (request.method == "GET") return exchange->respond(net::HttpResponse::text(200, text_of_timeline(known())));
    const auto named = of_this_cluster(archive::parse_timeline(request.body));
    const bool offered = request.method == "PUT" && named;
    if (!offered && request.method != "POST") return exchange->respond(net::method_not_allowed());
    // If there is no room for the job, the exchange answers with an error.
    auto& home = exchange->executor();
    readers.run([this, named, offered, &home, exchange = std::move(exchange)]() mutable {
      const archive::Timeline timeline = offered ? adopt(*named, named) : begin_after(named);
      home.post([text = text_of_timeline(timeline), exchange = std::move(exchange)] {
        exchange->respond(net::HttpResponse::text(200, text));
      });
    });
  });
}

archive::Timeline Timelines::agree(const std::optional<archive::Timeline>& ended) {
  const MemberState& state = cluster_.state();
  const auto facts = cluster_.facts();
  Questions questions(basics_.clock, tls_, config::peer_source_address(basics_.config));
  const auto ask = [&](const MemberRecord& member, const char* method, const std::optional<archive::Timeline>& timeline,
                       base::Duration patience) {
    const net::HttpHeaders headers{{"X-Etcd-Cluster-ID", base::hex(state.cluster_id)}};
    return questions.ask(member.peer_urls, {method, kTimelinePath, headers, text_of_timeline(timeline)}, patience);
  };
  std::optional<archive::Timeline> latest = known();
  std::map<const MemberRecord*, std::optional<archive::Timeline>> answers;
  const MemberRecord* founder = nullptr;
  for (const auto& [id, member] : facts->membership.members()) {
    if (id != state.member_id) {
      const auto told = ask(member, "GET", std::nullopt, kTimelinePatience);
      if (!told || told->status != 200) continue;
      answers[&member] = of_this_cluster(archive::parse_timeline(told->body));
      latest = std::max(latest, answers[&member]);
    }
    if (founder == nullptr || id == state.leader) founder = &member;
  }
  if (latest <= ended && answers.contains(founder))
    if (const auto told = ask(*founder, "POST", ended, kNewTimelinePatience))
      latest = of_this_cluster(archive::parse_timeline(told->body));
  const archive::Timeline timeline = latest > ended ? adopt(*latest, latest) : begin_after(ended);
  // The timeline must outlast the directory of this member, also if no other one has an archive.
  for (const auto& [member, theirs] : answers)
    if (theirs < timeline) static_cast<void>(ask(*member, "PUT", timeline, kTimelinePatience));
  return timeline;
}

}  // namespace etcdpp::server
