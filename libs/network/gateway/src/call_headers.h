#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/net/status.h>

namespace etcdpp::gateway {

/// What the headers of an HTTP request mean for its call, by the rules of etcd's gateway:
///
/// - `Grpc-Metadata-Hasleader: true` is the metadata `hasleader`.
/// - `Authorization` is the metadata `authorization`.
/// - `Accept` and the other headers of HTTP itself are `grpcgateway-accept`, and so on.
/// - `Grpc-Timeout: 500m` is the timeout.
///
/// Other headers are not passed on.
class CallHeaders {
 public:
  /// An error refuses the request.
  static std::expected<CallHeaders, net::Status> read(const net::HttpRequest& request);

  /// The first value. If there is none, data() is nullptr. The name must be in lower case.
  std::string_view metadata(std::string_view name) const;
  const std::vector<std::pair<std::string, std::string>>& all_metadata() const { return metadata_; }
  std::optional<base::Duration> timeout() const { return timeout_; }
  /// Removes `grpcgateway-accept`, by which a member knows that the certificate is a gateway's, and not the caller's.
  void drop_mark_of_gateway();

 private:
  std::vector<std::pair<std::string, std::string>> metadata_;
  std::optional<base::Duration> timeout_;
};

}  // namespace etcdpp::gateway
