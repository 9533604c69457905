#pragma once

#include <string_view>
#include <variant>

#include <etcdpp/net/connect_fault.h>

namespace etcdpp::transport {

/// Why the answer from a peer's URL is no stream.
enum class Refusal {
  kOther,
  kNotAMember,  ///< a proxy or another program answers
  kOtherCluster,
  kOtherMember,
  kNotKnownThere,  ///< the peer has not applied the entry that added this member
  kVersion,
};

/// Why this member cannot open a stream at a peer.
using Obstacle = std::variant<net::ConnectFault, Refusal>;

/// A word for labels, such as "other_cluster".
std::string_view name_of_obstacle(const Obstacle& obstacle);

}  // namespace etcdpp::transport
