#include "refill_call.h"

#include <utility>

#include <etcdpp/base/bytes.h>

#include "unary_call.h"

namespace etcdpp::ctl {

base::Result<net::Status> call_refill(std::uint64_t id, const std::string& endpoint, const client::TlsOptions& tls,
                                      const std::string& token, std::chrono::milliseconds limit) {
  net::GrpcRequest request{.path = "/etcdpp.Repair/Refill"};
  request.metadata.emplace_back("member-id", base::hex(id));
  ETCDPP_ASSIGN(const UnaryAnswer answer, call_unary(endpoint, tls, token, std::move(request), {}, limit));
  return answer.status;
}

}  // namespace etcdpp::ctl
