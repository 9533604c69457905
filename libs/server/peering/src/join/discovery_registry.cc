// The members of a new cluster register at another etcd cluster. It is asked over its JSON gateway.
#include <algorithm>
#include <charconv>
#include <thread>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <etcdpp/base/base64.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/config/identity.h>
#include <etcdpp/member_tls/member_tls.h>
#include <etcdpp/net/grpc_call.h>
#include <etcdpp/peering/join/discovery.h>
#include <etcdpp/state/errc.h>

#include "client/questions.h"

namespace etcdpp::server {

namespace {

constexpr base::Duration kBetweenLooks = std::chrono::seconds(1);
constexpr base::Duration kLongestPause = std::chrono::seconds(256);

/// The field of a key or a value; empty if there is none.
std::string decoded(const nlohmann::json& object, const char* name) {
  std::string out;
  const auto field = object.find(name);
  if (field == object.end() || !field->is_string() || !net::decode_binary_header(field->get_ref<const std::string&>(), out)) return {};
  return out;
}

class Registry {
 public:
  Registry(const config::Config& config, const std::shared_ptr<net::Tls>& tls, const base::Clock& clock, base::Logger& logger)
      : discovery_(config.discovery), logger_(logger), questions_(clock, tls), prefix_("/_etcd/registry/" + config.discovery.token) {
    const std::string scheme = discovery_has_tls(discovery_) ? "https://" : "http://";
    for (const std::string& endpoint : discovery_.endpoints) urls_.push_back(endpoint.contains("://") ? endpoint : scheme + endpoint);
  }

  struct Seat {
    std::string id;
    std::string members;  ///< "name=url", with commas
  };

  base::Result<std::size_t> size() {
    ETCDPP_ASSIGN(const auto answer, ask("/v3/kv/range", {{"key", base::base64(prefix_ + "/_config/size")}}));
    const auto rows = answer.find("kvs");
    if (rows == answer.end() || rows->empty()) return without_size("size key not found");
    const std::string text = decoded(rows->front(), "value");
    std::size_t size = 0;
    const auto [behind, failed] = std::from_chars(text.data(), text.data() + text.size(), size);
    if (failed != std::errc() || behind != text.data() + text.size() || size == 0) return without_size("size key is bad");
    return size;
  }

  /// In the order in which they have come.
  base::Result<std::vector<Seat>> seats() {
    const std::string folder = prefix_ + "/members/", end = prefix_ + "/members0";
    ETCDPP_ASSIGN(const auto answer, ask("/v3/kv/range", {{"key", base::base64(folder)}, {"range_end", base::base64(end)}, {"sort_target", "CREATE"}, {"sort_order", "ASCEND"}}));
    std::vector<Seat> seats;
    if (const auto rows = answer.find("kvs"); rows != answer.end())
      for (const auto& row : *rows) {
        const std::string key = decoded(row, "key");
        if (key.starts_with(folder)) seats.push_back({key.substr(folder.size()), decoded(row, "value")});
      }
    return seats;
  }

  base::Result<> take_seat(const Seat& seat) {
    ETCDPP_TRY(ask("/v3/kv/put", {{"key", base::base64(prefix_ + "/members/" + seat.id)}, {"value", base::base64(seat.members)}}));
    return {};
  }

  base::Error without_size(std::string_view why) const {
    return base::Error(Errc::kCannotJoin, fmt::format("failed to join discovery cluster (discovery: {}); correct --discovery-token, or put the number of members "
                                                      "into the key {}/_config/size of the registry", why, prefix_));
  }

  static base::Error refused(const std::string& why) {
    return base::Error(Errc::kBadDataDirectory, fmt::format("failed to join discovery cluster (discovery: {}); do not reuse discovery token; generate a new one to bootstrap a cluster", why));
  }

 private:
  base::Result<nlohmann::json> ask(const std::string& path, const nlohmann::json& question) {
    if (!discovery_.user.empty() && token_.empty()) ETCDPP_TRY(log_in());
    base::Duration pause = std::chrono::seconds(2);
    while (true) {
      const auto answer = ask_once(path, question);
      if (answer) return *answer;
      logger_.warn("error from discovery endpoints; trying again", {{"error", answer.error().message()}, {"in", config::go_duration(pause)}});
      std::this_thread::sleep_for(pause);
      pause = std::min(2 * pause, kLongestPause);
    }
  }
  base::Result<nlohmann::json> ask_once(const std::string& path, const nlohmann::json& question) {
    net::OutgoingRequest request;
    request.method = "POST";
    request.target = path;
    request.headers = {{"Content-Type", "application/json"}};
    if (!token_.empty()) request.headers.emplace_back("Authorization", token_);
    request.body = question.dump();
    request.timeouts.connect = discovery_.dial_timeout;
    ETCDPP_ASSIGN(const PeerAnswer answer, questions_.ask(urls_, std::move(request), discovery_.request_timeout));
    auto document = nlohmann::json::parse(answer.body, nullptr, false);
    if (answer.status != 200 || !document.is_object())
      return base::Error(std::make_error_code(std::errc::protocol_error), fmt::format("status {}: {}", answer.status, base::printable(answer.body.substr(0, 200))));
    return document;
  }
  base::Result<> log_in() {
    ETCDPP_ASSIGN(const auto answer, ask_once("/v3/auth/authenticate", {{"name", discovery_.user}, {"password", discovery_.password}}));
    token_ = answer.value("token", "");
    return {};
  }

  const config::Discovery& discovery_;
  base::Logger& logger_;
  Questions questions_;
  const std::string prefix_;
  std::vector<std::string> urls_;
  std::string token_;
};

}  // namespace

base::Result<DiscoveredCluster> discover_by_registry(const config::Config& config, const base::Clock& clock, base::Logger& logger) {
  const std::vector<std::string> urls = config::url_texts(config.initial_advertise_peer_urls);
  Registry::Seat own{base::hex(config::member_id(urls, config.discovery.token)), {}};
  for (const std::string& url : urls) own.members += (own.members.empty() ? "" : ",") + config.name + "=" + url;
  ETCDPP_ASSIGN(const auto tls, load_discovery_tls(config, logger));
  Registry registry(config, tls, clock, logger);
  ETCDPP_ASSIGN(const std::size_t size, registry.size());
  const auto is_own = [&own](const Registry::Seat& seat) { return seat.id == own.id; };
  ETCDPP_ASSIGN(std::vector<Registry::Seat> seats, registry.seats());
  if (std::ranges::none_of(seats, is_own)) {
    if (seats.size() >= size) return Registry::refused("cluster is full");
    ETCDPP_TRY(registry.take_seat(own));
  }
  std::size_t seen = 0;
  while (true) {
    ETCDPP_ASSIGN(seats, registry.seats());
    // Others may have been quicker.
    if (seats.size() > size) seats.resize(size);
    if (seats.size() == size && std::ranges::none_of(seats, is_own)) return Registry::refused("cluster is full");
    if (seats.size() == size) break;
    if (std::exchange(seen, seats.size()) != seats.size()) logger.info("waiting for other members of the new cluster", {{"found", seats.size()}, {"expected", size}});
    std::this_thread::sleep_for(kBetweenLooks);
  }
  DiscoveredCluster cluster{{}, config.discovery.token};
  for (const Registry::Seat& seat : seats) cluster.initial_cluster += (cluster.initial_cluster.empty() ? "" : ",") + seat.members;
  logger.info("found all members of the new cluster", {{"initial-cluster", cluster.initial_cluster}});
  return cluster;
}

}  // namespace etcdpp::server
