#pragma once

#include <cstddef>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/proto/errc.h>
#include <etcdpp/proto/wire.h>
#include <etcdpp/raft/types.h>

/// Converts raft's structs to and from raftpb messages in proto2 format, for the log and for the peers.
///
/// The codec is written by hand, because entries must be fast: the fields before the payload are written to a buffer on
/// the stack, and the payload is never copied. The tests compare the codec with the generated raftpb classes. (Raft has
/// a codec of its own for conf changes, because it must read them.)
///
/// Some fields are written even when they are zero: type, term and index of an entry, all fields of a hard state,
/// auto_leave of a conf state, index and term of snapshot metadata, and the type of a message. Other programs, such as
/// etcd's own dump tool, read them without checking that they are present. All other fields are written only if they
/// are not zero. An absent field reads as zero.
///
/// The `responses` of a message are for the storage of the same member, and are neither written nor read.
///
/// The functions are pure. Any bytes are either decoded or refused with kMalformed. Unknown fields are skipped; unknown
/// types of entries and messages are refused. The memory is limited by a multiple of the size of the input.
namespace etcdpp::proto {

/// The largest size of an encoded entry without its payload.
inline constexpr std::size_t kMaxEntryHeadSize = 2 + 11 + 11 + 11;
/// Writes everything that comes before the payload, and returns its size. The payload follows unchanged, if there is
/// one.
std::size_t encode_entry_head(const raft::Entry& entry, char* out);
std::size_t entry_size(const raft::Entry& entry);
void append_entry(const raft::Entry& entry, base::Bytes& out);

inline constexpr std::size_t kMaxHardStateSize = 3 * 11;
std::size_t encode_hard_state(const raft::HardState& state, char* out);

base::Bytes encode_conf_state(const raft::ConfState& state);
base::Bytes encode_snapshot(const raft::Snapshot& snapshot);

std::size_t message_size(const raft::Message& message);
void append_message(const raft::Message& message, base::Bytes& out);
/// These append the fields before and after the entries. To avoid copying payloads, write the entries between the two
/// yourself: for each entry, a length field with the number kMessageEntries, then encode_entry_head(), then the payload.
void append_message_head(const raft::Message& message, base::Bytes& out);
void append_message_tail(const raft::Message& message, base::Bytes& out);
inline constexpr unsigned kMessageEntries = 7;
base::Bytes encode_message(const raft::Message& message);

/// Copies the payload once, into its shared block.
base::Result<raft::Entry> decode_entry(base::BytesView bytes);
base::Result<raft::HardState> decode_hard_state(base::BytesView bytes);
base::Result<raft::ConfState> decode_conf_state(base::BytesView bytes);
base::Result<raft::Snapshot> decode_snapshot(base::BytesView bytes);
base::Result<raft::Message> decode_message(base::BytesView bytes);

}  // namespace etcdpp::proto
