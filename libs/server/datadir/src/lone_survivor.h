#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/state/membership.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::server {

/// --force-new-cluster: this member goes on alone, because the majority of its cluster is lost for ever.
///
/// It commits all entries of the log, and adds committed ones that remove all other members. (etcd drops the entries that the member
/// did not know to be committed, although the last acknowledged writes are usually among them.) Only an uncommitted removal of this
/// member is dropped, with the entries after it. `membership` is that of the database, which has applied `applied`. The ids and the
/// data stay. The other members must never start again with their old data. The log and `read` are changed in the same way. A member
/// that only learns is refused, because it would have no vote; the message names `data_dir`.
base::Result<> remove_other_members(const Membership& membership, std::uint64_t applied, std::uint64_t self, wal::Wal& log, wal::ReadResult& read, base::Logger& logger,
                                    const std::string& data_dir);

}  // namespace etcdpp::server
