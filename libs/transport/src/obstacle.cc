#include <etcdpp/transport/obstacle.h>

namespace etcdpp::transport {
namespace {

std::string_view name_of_refusal(Refusal refusal) {
  switch (refusal) {
    case Refusal::kOther:
      return "other";
    case Refusal::kNotAMember:
      return "not_a_member";
    case Refusal::kOtherCluster:
      return "other_cluster";
    case Refusal::kOtherMember:
      return "other_member";
    case Refusal::kNotKnownThere:
      return "not_known_there";
    case Refusal::kVersion:
      return "version";
  }
  return "other";
}

}  // namespace

std::string_view name_of_obstacle(const Obstacle& obstacle) {
  const auto* const fault = std::get_if<net::ConnectFault>(&obstacle);
  if (fault == nullptr) return name_of_refusal(std::get<Refusal>(obstacle));
  return *fault == net::ConnectFault::kNotHttp ? name_of_refusal(Refusal::kNotAMember) : net::name_of_fault(*fault);
}

}  // namespace etcdpp::transport
