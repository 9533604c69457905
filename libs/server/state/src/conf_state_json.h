#pragma once

#include <string>

#include <etcdpp/raft/types.h>

namespace etcdpp::server {

/// The value of meta/confState, byte for byte as etcd writes it: {"voters":[1],"learners":[2],…,"auto_leave":false}.
/// Empty lists are left out.
std::string conf_state_json(const raft::ConfState& state);

}  // namespace etcdpp::server
