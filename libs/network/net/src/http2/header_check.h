#pragma once

#include <cstdint>
#include <string_view>

namespace etcdpp::net {

/// Checks the fields of one HTTP/2 header block of a client, and refuses what both of etcd's servers refuse: grpc-go,
/// and Go's net/http, which serves the ports with TLS. nghttp2's own check is off, because it also refuses honest
/// clients, such as those with a socket's path in :authority, without a host, or with a blank at the end of a value.
/// Pure.
class HeaderCheck {
 public:
  /// Trailers have no pseudo-headers.
  explicit HeaderCheck(bool trailers = false) : pseudo_headers_ended_(trailers) {}

  /// Takes the next field. Returns false if it makes the request malformed.
  bool allows(std::string_view name, std::string_view value);

 private:
  std::uint8_t pseudo_headers_seen_ = 0;  // one bit for each
  bool pseudo_headers_ended_;
};

/// Whether a header describes an HTTP/1.1 connection, and has no place in HTTP/2 (RFC 9113, 8.2.2).
bool belongs_to_http1(std::string_view name);

}  // namespace etcdpp::net
