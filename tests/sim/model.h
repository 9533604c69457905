#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include <etcdpp/auth/state.h>

#include <etcdserverpb/raft_internal.pb.h>
#include <etcdserverpb/rpc.pb.h>
#include <mvccpb/kv.pb.h>

namespace etcdpp::sim {

/// A simple implementation of every request, with maps and complete histories, without an index, buffers or files. It
/// receives the entries of the log in order, and tells what each must answer and what the store must contain.
///
/// It shares no code with mvcc, lease and server, except the messages and the error codes. Its verdicts about users are
/// those of the library `auth`, which tests/interop/authcompat compares with etcd.
class Model {
 public:
  explicit Model(std::int64_t min_ttl_seconds) : min_ttl_(min_ttl_seconds) {}

  /// The answer to a request: the bytes of the response, or an error.
  struct Outcome {
    std::error_code error;
    std::string response;
  };
  Outcome apply(const etcdserverpb::InternalRaftRequest& request);

  std::int64_t revision() const { return revision_; }
  /// -1 if there was no compaction yet.
  std::int64_t compact_revision() const { return compact_revision_; }
  /// Whether there was a compaction to exactly this revision.
  bool compacted_to(std::int64_t revision) const { return compactions_.contains(revision); }
  /// The existing keys of [key, range_end) at a revision, with the arguments of a request. Compactions are ignored.
  std::vector<mvccpb::KeyValue> range(std::string_view key, std::string_view range_end, std::int64_t at) const;

  /// HashKV of `revision` after a compaction to `compacted`. This is also what a compaction from `compacted` to
  /// `revision` hashes. Nothing if no key is kept, because these two hashes may then differ.
  std::optional<std::uint32_t> hash(std::int64_t compacted, std::int64_t revision) const;

  /// The events that a watcher of the range must receive from revision `from` to below `to`. Compactions are ignored.
  std::vector<mvccpb::Event> events(std::string_view key, std::string_view range_end, std::int64_t from, std::int64_t to) const;

  struct Lease {
    std::int64_t ttl_seconds = 0;
    std::set<std::string> keys;
  };
  const std::map<std::int64_t, Lease>& leases() const { return leases_; }
  const auth::State& users() const { return *users_; }

 private:
  /// A key after one change. A tombstone has no key_value.
  struct Version {
    std::int64_t revision;
    std::optional<mvccpb::KeyValue> key_value;
    std::int64_t sub = 0;
  };
  struct Change {
    std::int64_t begin;
    std::int64_t changes = 0;
    std::int64_t revision() const { return changes > 0 ? begin + 1 : begin; }
  };

  template <typename Response>
  Outcome answer(const Response& response) const;
  const mvccpb::KeyValue* live(const std::string& key) const;
  std::error_code check(const etcdserverpb::PutRequest& request) const;
  std::error_code check(const etcdserverpb::TxnRequest& request) const;
  bool holds(const etcdserverpb::TxnRequest& request, std::int64_t at) const;
  void put(const etcdserverpb::PutRequest& request, Change& change, etcdserverpb::PutResponse& response);
  void erase(const std::string& key, Change& change);
  void erase(const etcdserverpb::DeleteRangeRequest& request, Change& change, etcdserverpb::DeleteRangeResponse& response);
  void read(const etcdserverpb::RangeRequest& request, const Change& change, etcdserverpb::RangeResponse& response) const;
  void run(const etcdserverpb::TxnRequest& request, std::int64_t before, Change& change, etcdserverpb::TxnResponse& response);

  Outcome apply(const etcdserverpb::PutRequest& request);
  Outcome apply(const etcdserverpb::DeleteRangeRequest& request);
  Outcome apply(const etcdserverpb::TxnRequest& request);
  Outcome apply(const etcdserverpb::CompactionRequest& request);
  Outcome apply(const etcdserverpb::LeaseGrantRequest& request);
  Outcome apply(const etcdserverpb::LeaseRevokeRequest& request);

  Outcome change_users(const etcdserverpb::InternalRaftRequest& request);

  const std::int64_t min_ttl_;
  std::int64_t revision_ = 1;
  std::int64_t compact_revision_ = -1;
  std::set<std::int64_t> compactions_;
  std::map<std::string, std::vector<Version>> keys_;
  std::map<std::int64_t, Lease> leases_;
  std::shared_ptr<const auth::State> users_ = std::make_shared<const auth::State>();
};

}  // namespace etcdpp::sim
