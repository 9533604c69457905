#pragma once

#include <expected>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <etcdpp/net/grpc_call.h>
#include <etcdpp/net/grpc_client.h>
#include <etcdpp/proxy/proxy.h>

#include "key_namespace.h"

namespace etcdpp::proxy {

inline constexpr std::string_view kRangePath = "/etcdserverpb.KV/Range";
inline constexpr std::string_view kWatchPath = "/etcdserverpb.Watch/Watch";
inline constexpr std::string_view kMemberListPath = "/etcdserverpb.Cluster/MemberList";

/// The cluster behind the proxy, and the settings. All parts of the proxy share it.
class Upstream {
 public:
  Upstream(net::IoThread& io, Options settings);

  /// A request of the proxy itself, which has no token.
  net::GrpcRequest own_request(std::string_view path, base::Duration timeout) const {
    return {std::string(path), {}, thread.now() + timeout};
  }

  /// Makes a unary call that nobody cancels. Its request needs a deadline.
  template <typename Response, typename Request, typename Done>
  void ask(net::GrpcRequest request, const Request& message, Done done) {
    keep(std::move(request), message.SerializeAsString(),
         [then = std::move(done)](const net::GrpcClient::Answer& answer) mutable {
           std::expected<Response, net::Status> response;
           if (!answer) {
             response = std::unexpected(answer.error());
           } else if (!response->ParseFromString(*answer)) {
             response = std::unexpected(malformed_answer());
           }
           then(response);
         });
  }

  static net::Status malformed_answer() { return {net::StatusCode::kInternal, "the member's answer is malformed"}; }
  static net::Status malformed_request() { return {net::StatusCode::kInternal, "grpc: error unmarshalling request"}; }

  net::IoThread& thread;
  const Options options;
  base::Logger& logger;
  const KeyNamespace keys;
  net::GrpcClient client;

 private:
  void keep(net::GrpcRequest request, std::string_view message,
            std::move_only_function<void(net::GrpcClient::Answer)> done);

  std::list<std::unique_ptr<net::GrpcClientCall>> asked_;
};

/// The metadata of a call that decides what a member allows and answers: the token, and the require-leader flag.
net::HttpHeaders authority_of(const net::GrpcCall& call);

/// The status for a request that is larger than `most`, or OK.
net::Status check_size(std::string_view message, std::size_t most);

}  // namespace etcdpp::proxy
