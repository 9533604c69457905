#pragma once

#include <etcdpp/base/result.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/apply/apply_state.h>

namespace etcdpp::server {

/// Reads a change of the membership from its entry into `change`, and applies it if it is allowed. The error is
/// kMalformedEntry if the entry cannot be read; any other error is a refusal, on which all members agree.
base::Result<> change_membership(ApplyState& state, const raft::Entry& entry, raft::ConfChange& change);

}  // namespace etcdpp::server
