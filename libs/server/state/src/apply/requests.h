#pragma once

#include <etcdpp/mvcc/range_reader.h>
#include <etcdpp/mvcc/write_txn.h>
#include <etcdpp/state/apply/apply_state.h>
#include <etcdpp/state/failure.h>

#include <etcdserverpb/raft_internal.pb.h>
#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// These functions apply each kind of request to the state (docs/formats/log-entries.md). The result depends only on
/// the state and the request, so all members that apply the same log have the same rows.
///
/// An error belongs to the request, and leaves no partial changes. The exception is a corrupt row on which the
/// effect depends: these errors have codes of backend or mvcc (see is_database_fault()), and stop the member.

/// Takes the result of a read that only the answer needs. Corruption there must not change the effect of the entry, so
/// it is noted in ApplyState::failed_read, and is no error.
inline base::Result<> read_for_answer(ApplyState& state, base::Result<> read) {
  if (read || !is_database_fault(read.error())) return read;
  state.failed_read = std::move(read.error());
  return {};
}

base::Result<> read_range(const base::Result<mvcc::RangeReader>& reader, const etcdserverpb::RangeRequest& request, etcdserverpb::RangeResponse& response);

/// This is hop 11 of a Put.
base::Result<ResponseMessage> apply_put(ApplyState& state, const etcdserverpb::PutRequest& request, bool answered);
/// If `answered` is false, nobody waits on this member, and nothing has to be read for an answer.
base::Result<ResponseMessage> apply_delete_range(ApplyState& state, const etcdserverpb::DeleteRangeRequest& request, bool answered);
base::Result<ResponseMessage> apply_range(ApplyState& state, const etcdserverpb::RangeRequest& request);
base::Result<ResponseMessage> apply_txn(ApplyState& state, const etcdserverpb::TxnRequest& request, bool answered);
base::Result<ResponseMessage> apply_compaction(ApplyState& state, const etcdserverpb::CompactionRequest& request,
                                               std::uint64_t entry_index);
base::Result<ResponseMessage> apply_lease_grant(ApplyState& state, const etcdserverpb::LeaseGrantRequest& request);
base::Result<ResponseMessage> apply_lease_revoke(ApplyState& state, const etcdserverpb::LeaseRevokeRequest& request);
base::Result<ResponseMessage> apply_lease_checkpoint(ApplyState& state, const etcdserverpb::LeaseCheckpointRequest& request);
base::Result<ResponseMessage> apply_alarm(ApplyState& state, const etcdserverpb::AlarmRequest& request);
void apply_cluster_version(ApplyState& state, const membershippb::ClusterVersionSetRequest& request);
void apply_downgrade(ApplyState& state, const membershippb::DowngradeInfoSetRequest& request);
void apply_member_attributes(ApplyState& state, const membershippb::ClusterMemberAttrSetRequest& request);
/// For a request of which auth::is_change() holds.
base::Result<ResponseMessage> apply_user_change(ApplyState& state, const etcdserverpb::InternalRaftRequest& request, std::uint64_t entry_index);
base::Result<ResponseMessage> apply_login(ApplyState& state, const etcdserverpb::InternalAuthenticateRequest& request, std::uint64_t entry_index);

/// Whether the user whom the entry names may send it (auth::check_entry).
base::Result<> check_sender(const ApplyState& state, const etcdserverpb::InternalRaftRequest& request);
/// How many keys of leases check_sender() has to look at for the puts of this entry.
std::size_t leased_keys_to_check(const ApplyState& state, const etcdserverpb::InternalRaftRequest& request);

/// The parts of a transaction, which share its WriteTxn. If `response` is null, the answer is made later, or nobody
/// needs it.
base::Result<> put_in_txn(ApplyState& state, mvcc::WriteTxn& txn, const etcdserverpb::PutRequest& request,
                          etcdserverpb::PutResponse* response);
/// Returns the number of deleted keys.
base::Result<std::int64_t> delete_in_txn(ApplyState& state, mvcc::WriteTxn& txn, const etcdserverpb::DeleteRangeRequest& request,
                                         etcdserverpb::DeleteRangeResponse* response);
/// Whether a put can be applied to the current state: its lease must exist, and also its key, if the request keeps the
/// old value or lease.
base::Result<> check_put(ApplyState& state, const etcdserverpb::PutRequest& request);

}  // namespace etcdpp::server
