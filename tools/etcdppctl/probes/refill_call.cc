#include "refill_call.h"

#include <optional>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/client/tls.h>
#include <etcdpp/net/grpc_client.h>

namespace etcdpp::ctl {

base::Result<net::Status> call_refill(std::uint64_t id, const std::string& endpoint, const client::TlsOptions& tls,
                                      const std::string& token, std::chrono::milliseconds limit) {
  ETCDPP_ASSIGN(const client::Endpoint where, client::parse_endpoint(endpoint));
  net::GrpcClient::Options options;
  if (client::uses_tls(where, tls)) {
    ETCDPP_ASSIGN(options.tls, client::load_tls(tls));
  }
  const base::SystemClock clock;
  net::IoThread thread(0, clock);
  net::GrpcClient client(thread, {client::url_of(where, options.tls != nullptr)}, options);
  net::GrpcRequest request{.path = "/etcdpp.Repair/Refill", .deadline = clock.now() + limit};
  request.metadata.emplace_back("member-id", base::hex(id));
  if (!token.empty()) request.metadata.emplace_back("token", token);
  std::optional<net::Status> status;
  const auto call = client.call(std::move(request), {}, [&status](const net::GrpcClient::Answer& answer) {
    status = answer ? net::Status() : answer.error();
  });
  while (!status) thread.step(std::chrono::milliseconds(100));
  return *std::move(status);
}

}  // namespace etcdpp::ctl
