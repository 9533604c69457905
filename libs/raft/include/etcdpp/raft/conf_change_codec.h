#pragma once

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/raft/types.h>

/// Encodes and decodes the data of conf-change entries: raftpb.ConfChange and raftpb.ConfChangeV2 in proto2 format.
///
/// Raft has to read these entries itself: a leader checks them, and a candidate searches for unapplied ones. It has a
/// codec of its own because this room does not use protobuf. The functions are pure.
/// Errors: kBadConfChange for anything that is not such a message, and for unknown enum values. Unknown fields are
/// skipped. If a scalar field occurs several times, the last one counts.
namespace etcdpp::raft {

/// Writes the same bytes as etcd: type and node id always, id and context only if they are set.
base::SharedBytes encode_conf_change(const ConfChange& change);
/// Always writes the transition, and the type and the node id of each change. When raft leaves a joint configuration
/// automatically, it appends an entry without data. Such an entry decodes to an empty ConfChangeV2.
base::SharedBytes encode_conf_change(const ConfChangeV2& change);

base::Result<ConfChange> decode_conf_change(base::BytesView bytes);
base::Result<ConfChangeV2> decode_conf_change_v2(base::BytesView bytes);
/// Decodes a conf-change entry of either type.
base::Result<ConfChangeV2> decode_conf_change(const Entry& entry);

}  // namespace etcdpp::raft
