#pragma once

#include <cstdint>
#include <string>

namespace etcdpp::net {

/// The parts of the URL of another server: "http://host:port" or "unix://path", or the same with https or unixs.
struct ServerUrl {
  bool secure = false;
  std::string socket_path;  ///< empty for TCP
  std::string host;         ///< what is dialled over TCP, and what the certificate must name
  std::uint16_t port = 0;
  std::string address;  ///< "host:port", or the URL of a unix socket

  /// Returns what is wrong with the URL, or null.
  static const char* parse(const std::string& url, bool has_tls, ServerUrl& out);
  /// The value of the header Host.
  std::string authority() const { return socket_path.empty() ? address : "localhost"; }
};

}  // namespace etcdpp::net
