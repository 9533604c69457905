#pragma once

#include <google/protobuf/repeated_ptr_field.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// Whether a list of operations, including nested transactions, puts a key twice on one path, or both puts and deletes
/// it. The two branches of a transaction exclude each other. As in etcd, a deletion in a nested transaction does not
/// conflict with puts of previous transactions, and a deletion of all keys from a key on conflicts with nothing.
///
/// For n operations, this takes O(n log² n), at any depth. It is recursive, so the depth must have been checked before.
bool writes_a_key_twice(const google::protobuf::RepeatedPtrField<etcdserverpb::RequestOp>& operations);

}  // namespace etcdpp::server
