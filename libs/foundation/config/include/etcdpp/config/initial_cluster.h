#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/config/url.h>

namespace etcdpp::config {

/// The members of the initial cluster: each name with its sorted peer URLs. The names are sorted, too.
using InitialCluster = std::map<std::string, std::vector<Url>>;

/// Parses `--initial-cluster`: "a=http://…,b=http://…". A repeated name adds a URL.
base::Result<InitialCluster> parse_initial_cluster(std::string_view text);

/// The reverse: "a=http://…,a=http://…,b=http://…", with names and URLs in order.
std::string initial_cluster_text(const InitialCluster& cluster);

/// Resolves "name:port" to "address:port". If it returns nothing, the text is compared as it is.
using Resolver = std::function<std::optional<std::string>(const std::string& host)>;

/// A Resolver that asks the system, which may take seconds.
std::optional<std::string> address_of(const std::string& host);

/// Checks what etcd checks before it creates a new member: its name is in the list, no URL occurs twice, and its URLs
/// are those that it advertises. URLs are compared as text first, and then after resolving the host names. The context
/// of the error is etcd's message. A member that already has a write-ahead log skips this check.
base::Result<> check_local_member(const InitialCluster& cluster, const std::string& name,
                                  const std::vector<Url>& advertised, const Resolver& resolve = {});

}  // namespace etcdpp::config
