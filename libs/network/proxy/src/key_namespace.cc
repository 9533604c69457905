#include "key_namespace.h"

#include <etcdserverpb/rpc.pb.h>
#include <v3electionpb/v3election.pb.h>
#include <v3lockpb/v3lock.pb.h>

namespace etcdpp::proxy {
namespace {

namespace pb = etcdserverpb;
namespace election = v3electionpb;

constexpr std::string_view kNoEnd("\0", 1);

// Requests. Protobuf's parser limits how deep transactions nest.

template <typename Message>
void move_range(const KeyNamespace& keys, Message& message) {
  keys.enter(*message.mutable_key(), *message.mutable_range_end());
}
/// An empty name is allowed.
template <typename Message>
void move_name(const KeyNamespace& keys, Message& message) {
  message.mutable_name()->insert(0, keys.prefix());
}
template <typename Message>
void move_leader(const KeyNamespace& keys, Message& message) {
  if (!message.has_leader()) return;
  move_name(keys, *message.mutable_leader());
  keys.enter(*message.mutable_leader()->mutable_key());
}

void move_keys(const KeyNamespace& keys, pb::RangeRequest& r) {
  move_range(keys, r);
}
void move_keys(const KeyNamespace& keys, pb::DeleteRangeRequest& r) {
  move_range(keys, r);
}
void move_keys(const KeyNamespace& keys, pb::PutRequest& r) {
  keys.enter(*r.mutable_key());
}
void move_keys(const KeyNamespace& keys, v3lockpb::LockRequest& r) {
  move_name(keys, r);
}
void move_keys(const KeyNamespace& keys, v3lockpb::UnlockRequest& r) {
  keys.enter(*r.mutable_key());
}
void move_keys(const KeyNamespace& keys, election::CampaignRequest& r) {
  move_name(keys, r);
}
void move_keys(const KeyNamespace& keys, election::LeaderRequest& r) {
  move_name(keys, r);
}
void move_keys(const KeyNamespace& keys, election::ProclaimRequest& r) {
  move_leader(keys, r);
}
void move_keys(const KeyNamespace& keys, election::ResignRequest& r) {
  move_leader(keys, r);
}
void move_keys(const KeyNamespace& keys, pb::TxnRequest& txn) {
  for (pb::Compare& compare : *txn.mutable_compare()) move_range(keys, compare);
  for (auto* branch : {txn.mutable_success(), txn.mutable_failure()}) {
    for (pb::RequestOp& op : *branch) {
      if (op.has_request_range()) move_keys(keys, *op.mutable_request_range());
      if (op.has_request_put()) move_keys(keys, *op.mutable_request_put());
      if (op.has_request_delete_range()) move_keys(keys, *op.mutable_request_delete_range());
      if (op.has_request_txn()) move_keys(keys, *op.mutable_request_txn());
    }
  }
}

// Answers.

void move_keys(const KeyNamespace& keys, pb::RangeResponse& r) {
  for (mvccpb::KeyValue& kv : *r.mutable_kvs()) keys.leave(*kv.mutable_key());
}
void move_keys(const KeyNamespace& keys, pb::RangeStreamResponse& r) {
  if (r.has_range_response()) move_keys(keys, *r.mutable_range_response());
}
void move_keys(const KeyNamespace& keys, pb::PutResponse& r) {
  if (r.has_prev_kv()) keys.leave(*r.mutable_prev_kv()->mutable_key());
}
void move_keys(const KeyNamespace& keys, pb::DeleteRangeResponse& r) {
  for (mvccpb::KeyValue& kv : *r.mutable_prev_kvs()) keys.leave(*kv.mutable_key());
}
void move_keys(const KeyNamespace& keys, pb::TxnResponse& txn) {
  for (pb::ResponseOp& op : *txn.mutable_responses()) {
    if (op.has_response_range()) move_keys(keys, *op.mutable_response_range());
    if (op.has_response_put()) move_keys(keys, *op.mutable_response_put());
    if (op.has_response_delete_range()) move_keys(keys, *op.mutable_response_delete_range());
    if (op.has_response_txn()) move_keys(keys, *op.mutable_response_txn());
  }
}
/// A lease may also have keys of other namespaces. They are left out.
void move_keys(const KeyNamespace& keys, pb::LeaseTimeToLiveResponse& r) {
  for (std::string& key : std::exchange(*r.mutable_keys(), google::protobuf::RepeatedPtrField<std::string>())) {
    if (keys.leave(key)) r.add_keys(std::move(key));
  }
}
void move_keys(const KeyNamespace& keys, v3lockpb::LockResponse& r) {
  keys.leave(*r.mutable_key());
}
void move_keys(const KeyNamespace& keys, election::CampaignResponse& r) {
  if (!r.has_leader()) return;
  keys.leave(*r.mutable_leader()->mutable_name());
  keys.leave(*r.mutable_leader()->mutable_key());
}
void move_keys(const KeyNamespace& keys, election::LeaderResponse& r) {
  if (r.has_kv()) keys.leave(*r.mutable_kv()->mutable_key());
}

template <typename Message>
bool rewrite(const KeyNamespace& keys, std::string& bytes) {
  Message message;
  if (!message.ParseFromString(bytes)) return false;
  move_keys(keys, message);
  return message.SerializeToString(&bytes);
}

struct MethodWithKeys {
  std::string_view path;
  KeyNamespace::Rewrites rewrites;
};

constexpr MethodWithKeys kMethodsWithKeys[] = {
    {"/etcdserverpb.KV/Range", {rewrite<pb::RangeRequest>, rewrite<pb::RangeResponse>}},
    {"/etcdserverpb.KV/RangeStream", {rewrite<pb::RangeRequest>, rewrite<pb::RangeStreamResponse>}},
    {"/etcdserverpb.KV/Put", {rewrite<pb::PutRequest>, rewrite<pb::PutResponse>}},
    {"/etcdserverpb.KV/DeleteRange", {rewrite<pb::DeleteRangeRequest>, rewrite<pb::DeleteRangeResponse>}},
    {"/etcdserverpb.KV/Txn", {rewrite<pb::TxnRequest>, rewrite<pb::TxnResponse>}},
    {"/etcdserverpb.Lease/LeaseTimeToLive", {nullptr, rewrite<pb::LeaseTimeToLiveResponse>}},
    {"/v3lockpb.Lock/Lock", {rewrite<v3lockpb::LockRequest>, rewrite<v3lockpb::LockResponse>}},
    {"/v3lockpb.Lock/Unlock", {rewrite<v3lockpb::UnlockRequest>, nullptr}},
    {"/v3electionpb.Election/Campaign", {rewrite<election::CampaignRequest>, rewrite<election::CampaignResponse>}},
    {"/v3electionpb.Election/Proclaim", {rewrite<election::ProclaimRequest>, nullptr}},
    {"/v3electionpb.Election/Leader", {rewrite<election::LeaderRequest>, rewrite<election::LeaderResponse>}},
    {"/v3electionpb.Election/Observe", {rewrite<election::LeaderRequest>, rewrite<election::LeaderResponse>}},
    {"/v3electionpb.Election/Resign", {rewrite<election::ResignRequest>, nullptr}},
};

}  // namespace

KeyNamespace::Rewrites KeyNamespace::rewrites_of(std::string_view path) const {
  if (prefix_.empty()) return {};
  for (const MethodWithKeys& method : kMethodsWithKeys) {
    if (method.path == path) return method.rewrites;
  }
  return {};
}

void KeyNamespace::enter(std::string& key) const {
  if (!key.empty()) key.insert(0, prefix_);
}

void KeyNamespace::enter(std::string& key, std::string& range_end) const {
  enter(key);
  if (range_end == kNoEnd) {
    range_end = prefix_end(prefix_);
  } else {
    enter(range_end);
  }
}

bool KeyNamespace::leave(std::string& key) const {
  if (!key.starts_with(prefix_)) return false;
  key.erase(0, prefix_.size());
  return true;
}

std::string prefix_end(std::string prefix) {
  while (prefix.ends_with('\xff')) prefix.pop_back();
  if (prefix.empty()) return std::string(kNoEnd);
  prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
  return prefix;
}

}  // namespace etcdpp::proxy
