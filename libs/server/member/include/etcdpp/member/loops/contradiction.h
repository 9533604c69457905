#pragma once

#include <optional>

#include <etcdpp/raft/storage.h>
#include <etcdpp/raft/types.h>

namespace etcdpp::server {

/// Compares a MsgApp of the present or a later term with `log`, which is committed up to `committed`. The result is an
/// index at which the leader has another term than a committed entry, or other data under the same term.
///
/// Raft rules both out, and so never looks for them: leader and follower would repeat their messages for ever, or go on
/// with different data. They arise when a majority has lost entries, as after their machines were rolled back.
std::optional<raft::Index> find_contradiction(const raft::Message& append, raft::MemoryStorage& log,
                                              raft::Index committed);

}  // namespace etcdpp::server
