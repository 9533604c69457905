#include "upstream.h"

namespace etcdpp::proxy {

Upstream::Upstream(net::IoThread& io, Options settings)
    : thread(io),
      options(std::move(settings)),
      logger(*options.client.logger),
      keys(options.key_namespace),
      client(io, options.endpoints, options.client) {}

void Upstream::keep(net::GrpcRequest request, std::string_view message,
                    std::move_only_function<void(net::GrpcClient::Answer)> done) {
  const auto place = asked_.emplace(asked_.end());
  *place = client.call(std::move(request), message,
                       [this, place, then = std::move(done)](net::GrpcClient::Answer answer) mutable {
                         asked_.erase(place);
                         then(std::move(answer));
                       });
}

net::HttpHeaders authority_of(const net::GrpcCall& call) {
  net::HttpHeaders headers;
  for (const std::string_view name : {"token", "authorization", "hasleader"}) {
    if (const std::string_view value = call.metadata(name); value.data() != nullptr) headers.emplace_back(name, value);
  }
  return headers;
}

net::Status check_size(std::string_view message, std::size_t most) {
  if (message.size() <= most) return {};
  return {net::StatusCode::kResourceExhausted, "trying to send message larger than max (" +
                                                   std::to_string(message.size()) + " vs. " + std::to_string(most) +
                                                   ")"};
}

}  // namespace etcdpp::proxy
