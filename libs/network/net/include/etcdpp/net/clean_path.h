#pragma once

#include <optional>

#include <etcdpp/net/http1.h>

namespace etcdpp::net {

/// An HttpInterceptor that does what Go's ServeMux does for etcd: if a path has empty segments, "." or "..", it answers
/// with status 307 and the path without them. Probes send "//health" if their endpoint ends with a slash. The new
/// location is always a path of the same server, and keeps the query. A path that leads above the root is left as it
/// is.
std::optional<HttpResponse> redirect_to_clean_path(const HttpRequest& request);

}  // namespace etcdpp::net
