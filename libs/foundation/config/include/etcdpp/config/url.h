#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/result.h>

namespace etcdpp::config {

/// A URL from one of etcd's flags: an address to listen on, or one that is advertised to others.
///
/// The scheme is http, https, unix or unixs. For the first two, `host` is "name:port" or "[v6]:port". For a unix URL,
/// host and path together are everything after the scheme ("localhost:2379", "/run/etcd.sock"); socket_path() joins
/// them.
struct Url {
  std::string scheme;
  std::string host;
  std::string path;

  bool tls() const { return scheme == "https" || scheme == "unixs"; }
  bool unix_socket() const { return scheme == "unix" || scheme == "unixs"; }
  /// The host without port and brackets.
  std::string hostname() const;
  /// The port, from 0 to 65535; -1 for a unix URL without one.
  int port() const;
  /// The path of the socket file of a unix URL.
  std::string socket_path() const { return host + path; }
  std::string text() const { return scheme + "://" + host + path; }

  friend bool operator==(const Url&, const Url&) = default;
  friend auto operator<=>(const Url&, const Url&) = default;
};

/// Parses one URL. The context of the error is etcd's text.
base::Result<Url> parse_url(std::string_view text);
/// Parses a list with commas, and sorts it by text as etcd does. An empty text is an empty list.
base::Result<std::vector<Url>> parse_url_list(std::string_view text);

std::vector<std::string> url_texts(const std::vector<Url>& urls);
/// "a,b"
std::string join_urls(const std::vector<Url>& urls);

}  // namespace etcdpp::config
