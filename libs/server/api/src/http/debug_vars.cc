#include "debug_vars.h"

#include <fstream>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include <etcdpp/config/secrets.h>
#include <etcdpp/metrics/process_stats.h>

#include "health.h"

namespace etcdpp::server {

namespace {

using Json = nlohmann::ordered_json;

Json command_line() {
  std::ifstream file("/proc/self/cmdline", std::ios::binary);
  std::vector<std::string> words;
  for (std::string word; std::getline(file, word, '\0');) words.push_back(word);
  return config::without_passwords(words);
}

Json raft_status(const raft::Status& status) {
  Json progress = Json::object();
  for (const raft::ProgressStatus& member : status.progress)
    progress[base::hex(member.id)] = {{"match", member.match}, {"next", member.next}, {"state", to_string(member.state)}};
  return {{"id", base::hex(status.id)},
          {"term", status.hard_state.term},
          {"vote", base::hex(status.hard_state.vote)},
          {"commit", status.hard_state.commit},
          {"lead", base::hex(status.soft_state.lead)},
          {"raftState", to_string(status.soft_state.role)},
          {"applied", status.applied},
          {"progress", progress},
          {"leadtransferee", base::hex(status.lead_transferee)}};
}

std::string document(const raft::Status& status) {
  const ProcessStats process = ProcessStats::read_memory();
  static const Json words = command_line();
  const Json all{{"cmdline", words},
                 {"file_descriptor_limit", static_cast<std::uint64_t>(process.fd_limit)},
                 {"memstats", {{"Sys", process.resident_bytes}}},
                 {"raft.status", raft_status(status)}};
  return all.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace

void debug_vars(const Cluster& cluster, net::HttpExchangePtr exchange) {
  if (exchange->request().method != "GET") return exchange->respond(net::method_not_allowed());
  const std::shared_ptr<net::HttpExchange> shared = std::move(exchange);
  cluster.raft_status([shared](raft::Status status) {
    shared->executor().post([shared, status = std::move(status)] { shared->respond(net::HttpResponse::json(200, document(status))); });
  });
}

}  // namespace etcdpp::server
