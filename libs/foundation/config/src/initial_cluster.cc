#include <etcdpp/base/go_quote.h>
#include <etcdpp/base/text.h>
#include <etcdpp/config/initial_cluster.h>

#include <netdb.h>

#include <algorithm>
#include <array>
#include <set>

#include <etcdpp/config/errc.h>

namespace etcdpp::config {

namespace {

base::Error refuse_cluster(std::string what) { return {Errc::kInvalidInitialCluster, std::move(what)}; }

/// A list as Go's %q prints it: ["a" "b"].
std::string quoted_list(const std::vector<std::string>& texts) {
  std::string out = "[";
  for (const std::string& text : texts) {
    if (out.size() > 1) out += ' ';
    out += base::go_quote(text);
  }
  return out + "]";
}

Url resolved(Url url, const Resolver& resolve) {
  // As in etcd, these names are not resolved.
  if (!resolve || url.unix_socket() || url.hostname() == "localhost") return url;
  if (auto host = resolve(url.host)) url.host = std::move(*host);
  return url;
}

}  // namespace

base::Result<InitialCluster> parse_initial_cluster(std::string_view text) {
  InitialCluster cluster;
  while (!text.empty()) {
    const std::string_view item = base::take_until(text, ',');
    if (item.empty()) continue;
    const std::size_t equals = item.find('=');
    const std::string name(item.substr(0, equals));
    auto url = parse_url(equals == std::string_view::npos ? std::string_view() : item.substr(equals + 1));
    if (!url) return refuse_cluster("error setting up initial cluster: " + url.error().context);
    cluster[name].push_back(std::move(*url));
  }
  for (auto& [name, urls] : cluster) {
    std::sort(urls.begin(), urls.end(), [](const Url& a, const Url& b) { return a.text() < b.text(); });
  }
  return cluster;
}

std::string initial_cluster_text(const InitialCluster& cluster) {
  std::string text;
  for (const auto& [name, urls] : cluster) {
    for (const Url& url : urls) {
      if (!text.empty()) text += ',';
      text += name + "=" + url.text();
    }
  }
  return text;
}

std::optional<std::string> address_of(const std::string& host) {
  const std::size_t colon = host.rfind(':');
  if (colon == std::string::npos) return std::nullopt;
  if (host.starts_with('[')) return host;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.substr(0, colon).c_str(), nullptr, nullptr, &found) != 0) return std::nullopt;
  // As in Go, the first IPv4 address stands for a name that has several.
  const addrinfo* chosen = found;
  while (chosen != nullptr && chosen->ai_family != AF_INET) chosen = chosen->ai_next;
  const bool v6 = chosen == nullptr;
  if (v6) chosen = found;
  std::array<char, NI_MAXHOST> address{};
  const int failed = ::getnameinfo(chosen->ai_addr, chosen->ai_addrlen, address.data(), address.size(), nullptr, 0, NI_NUMERICHOST);
  ::freeaddrinfo(found);
  if (failed) return std::nullopt;
  return (v6 ? "[" + std::string(address.data()) + "]" : address.data()) + host.substr(colon);
}

base::Result<> check_local_member(const InitialCluster& cluster, const std::string& name,
                                  const std::vector<Url>& advertised, const Resolver& resolve) {
  const auto local = cluster.find(name);
  if (local == cluster.end()) {
    return refuse_cluster("couldn't find local name " + base::go_quote(name) + " in the initial cluster configuration");
  }
  std::set<std::string> seen;
  for (const auto& [member, urls] : cluster) {
    for (const Url& url : urls) {
      if (!seen.insert(url.text()).second) {
        return refuse_cluster("initial cluster " + initial_cluster_text(cluster) + " has duplicate url");
      }
    }
  }
  const std::vector<std::string> listed = url_texts(local->second), announced = url_texts(advertised);
  if (std::is_permutation(listed.begin(), listed.end(), announced.begin(), announced.end())) return {};

  std::string why;
  if (listed.size() != announced.size()) {
    why = "len(" + quoted_list(announced) + ") != len(" + quoted_list(listed) + ")";
  } else {
    std::vector<std::string> a, b;
    for (const Url& url : advertised) a.push_back(resolved(url, resolve).text());
    for (const Url& url : local->second) b.push_back(resolved(url, resolve).text());
    std::sort(a.begin(), a.end());
    std::sort(b.begin(), b.end());
    if (a == b) return {};
    const auto [x, y] = std::mismatch(a.begin(), a.end(), b.begin());
    why = "resolved urls: " + base::go_quote(*x) + " != " + base::go_quote(*y);
  }
  // As in etcd, the side with more URLs comes first.
  std::vector<std::string> missing;
  for (const std::string& url : listed) {
    if (std::find(announced.begin(), announced.end(), url) == announced.end()) missing.push_back(name + "=" + url);
  }
  if (!missing.empty()) {
    return refuse_cluster("--initial-cluster has " + base::joined(missing, ",") + " but missing from --initial-advertise-peer-urls=" +
                  base::joined(announced, ",") + " (" + why + ")");
  }
  for (const std::string& url : announced) {
    if (std::find(listed.begin(), listed.end(), url) == listed.end()) missing.push_back(url);
  }
  return refuse_cluster("--initial-advertise-peer-urls has " + base::joined(missing, ",") + " but missing from --initial-cluster=" +
                initial_cluster_text(cluster));
}

}  // namespace etcdpp::config
