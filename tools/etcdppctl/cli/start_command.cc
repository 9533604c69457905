#include "start_command.h"

#include <set>
#include <vector>

#include <etcdpp/base/shell_command.h>

namespace etcdpp::ctl {
namespace {

constexpr int kFirstClientPort = 2379;
constexpr int kClientPortStep = 10'000;
constexpr int kHighestPort = 65'535;

int client_port_of(const config::InitialCluster& cluster, const std::string& name) {
  const config::Url& own = cluster.at(name).front();
  std::set<int> peer_ports;
  int earlier_members = 0;
  for (const auto& [other, urls] : cluster) {
    if (other < name && are_on_one_machine(own, urls.front())) ++earlier_members;
    for (const config::Url& url : urls)
      if (are_on_one_machine(own, url)) peer_ports.insert(url.port());
  }
  for (int port = kFirstClientPort;;) {
    if (!peer_ports.contains(port) && earlier_members-- == 0) return port;
    port = port + kClientPortStep <= kHighestPort ? port + kClientPortStep : port % kClientPortStep + 2;
  }
}

config::Url with_address(config::Url url, const std::string& host, int port) {
  url.host = (host.contains(':') ? "[" + host + "]" : host) + ":" + std::to_string(port);
  return url;
}

}  // namespace

config::Url listening_url(const config::Url& url) {
  if (url.unix_socket()) return url;
  const std::string host = url.hostname();
  const bool address =
      host == "localhost" || host.find_first_not_of("0123456789.") == std::string::npos || host.contains(':');
  return address ? url : with_address(url, "0.0.0.0", url.port());
}

bool are_on_one_machine(const config::Url& a, const config::Url& b) {
  const auto is_local = [](const config::Url& url) {
    const std::string host = url.hostname();
    return url.unix_socket() || host == "localhost" || host == "::1" || host.starts_with("127.");
  };
  return (is_local(a) && is_local(b)) || a.hostname() == b.hostname();
}

std::string start_command(const config::InitialCluster& cluster, const std::string& name, recovery::Format format,
                          const std::string& data_dir, const std::string& wal_dir) {
  const std::vector<config::Url>& peers = cluster.at(name);
  std::set<config::Url> listening;
  for (const config::Url& url : peers) listening.insert(listening_url(url));
  const config::Url& first = peers.front();
  const config::Url clients =
      with_address({.scheme = first.tls() ? "https" : "http", .host = "", .path = ""},
                   first.unix_socket() ? "localhost" : first.hostname(), client_port_of(cluster, name));
  base::ShellCommand command(format == recovery::Format::kEtcd ? "etcd" : "etcdppd");
  command.flag("--name", name).flag("--data-dir", data_dir);
  if (!wal_dir.empty()) command.flag("--wal-dir", wal_dir);
  command.flag("--listen-peer-urls", config::join_urls({listening.begin(), listening.end()}))
      .flag("--listen-client-urls", listening_url(clients).text())
      .flag("--advertise-client-urls", clients.text())
      .flag("--initial-advertise-peer-urls", config::join_urls(peers))
      .flag("--initial-cluster", config::initial_cluster_text(cluster))
      .flag("--initial-cluster-state", "existing");
  return command.text();
}

}  // namespace etcdpp::ctl
