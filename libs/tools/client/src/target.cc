#include "target.h"

#include <algorithm>
#include <system_error>
#include <thread>
#include <utility>

#include <etcdpp/net/host_addresses.h>

namespace etcdpp::client {
namespace {

/// A URL writes the sign between an address and its interface like this.
constexpr std::string_view kEscapedPercent = "%25";

std::string with_first_replaced(std::string text, std::string_view old, std::string_view replacement) {
  if (const auto at = text.find(old); at != std::string::npos) text.replace(at, old.size(), replacement);
  return text;
}

Target dated(Target target) {
  target.found_at = std::chrono::steady_clock::now();
  return target;
}

std::shared_future<Target> at_once(Target target) {
  std::promise<Target> promise;
  promise.set_value(dated(std::move(target)));
  return promise.get_future();
}

Target look_up(const std::string& host, const std::string& port) {
  const auto addresses = net::find_addresses(host);
  if (!addresses) return {.failure = addresses.error().context};
  return {.name = target_name(*addresses, port)};
}

}  // namespace

std::shared_future<Target> find_target(const Endpoint& endpoint) {
  if (endpoint.target.starts_with("unix:")) return at_once({.name = endpoint.target});
  const std::string host = with_first_replaced(without_port(endpoint.address), kEscapedPercent, "%");
  const std::string port = endpoint.address.substr(endpoint.address.rfind(':') + 1);
  if (net::is_address(host)) return at_once(look_up(host, port));
  std::packaged_task<Target()> lookup([host, port] { return dated(look_up(host, port)); });
  std::shared_future<Target> result = lookup.get_future();
  try {
    std::thread(std::move(lookup)).detach();
  } catch (const std::system_error& error) {
    return at_once({.failure = "lookup " + host + ": " + error.what()});
  }
  return result;
}

std::string without_port(std::string_view address) {
  address = address.substr(0, address.rfind(':'));
  if (address.starts_with('[') && address.ends_with(']')) address = address.substr(1, address.size() - 2);
  return std::string(address);
}

std::string target_name(const std::vector<std::string>& addresses, std::string_view port) {
  // A name has addresses of one family. gRPC dials a mapped address with IPv4 on a machine without IPv6.
  const bool ipv6 = std::ranges::any_of(addresses, [](const std::string& address) { return address.contains(':'); });
  std::string name = ipv6 ? "ipv6:" : "ipv4:";
  for (const std::string& address : addresses) {
    if (address.contains(':')) {
      name += "[" + with_first_replaced(address, "%", kEscapedPercent) + "]";
    } else {
      name += ipv6 ? "[::ffff:" + address + "]" : address;
    }
    name.append(":").append(port).append(",");
  }
  name.pop_back();
  return name;
}

}  // namespace etcdpp::client
