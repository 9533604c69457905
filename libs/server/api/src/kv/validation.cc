#include <etcdpp/api/kv/validation.h>

#include <algorithm>
#include <array>

#include <etcdpp/proto/wire.h>
#include <etcdpp/state/errc.h>

#include "write_conflicts.h"

namespace etcdpp::server {

namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;

base::Result<> check_txn_shape(const TxnRequest& request, std::int64_t budget);

base::Result<> check_operation(const RequestOp& op, std::int64_t budget) {
  switch (op.request_case()) {
    case RequestOp::kRequestRange: return check_range_request(op.request_range());
    case RequestOp::kRequestPut: return check_put_request(op.request_put());
    case RequestOp::kRequestDeleteRange: return check_delete_range_request(op.request_delete_range());
    case RequestOp::kRequestTxn: return check_txn_shape(op.request_txn(), budget);
    case RequestOp::REQUEST_NOT_SET: return base::Error(Errc::kKeyNotFound);
  }
  return base::Error(Errc::kKeyNotFound);
}

base::Result<> check_txn_shape(const TxnRequest& request, std::int64_t budget) {
  const std::int64_t operations = std::max({request.compare_size(), request.success_size(), request.failure_size()});
  if (operations > budget) return base::Error(Errc::kTooManyOperations);
  for (const auto& compare : request.compare())
    if (compare.key().empty()) return base::Error(Errc::kEmptyKey);
  for (const RequestOp& op : request.success()) ETCDPP_TRY(check_operation(op, budget - operations));
  for (const RequestOp& op : request.failure()) ETCDPP_TRY(check_operation(op, budget - operations));
  return {};
}

/// The fields of the schema.
constexpr std::uint32_t kCompare = TxnRequest::kCompareFieldNumber, kFailure = TxnRequest::kFailureFieldNumber;

/// Calls `visit` with the number and the bytes of each comparison and operation, until it returns false.
template <typename Visit>
void visit_operations(base::BytesView txn, Visit visit) {
  proto::WireReader reader(txn);
  while (reader.next())
    if (reader.is_bytes() && reader.number() >= kCompare && reader.number() <= kFailure && !visit(reader.number(), reader.bytes())) return;
}

template <typename Predicate>
bool all_operations(const TxnRequest& request, Predicate predicate) {
  return std::ranges::all_of(request.success(), predicate) && std::ranges::all_of(request.failure(), predicate);
}

}  // namespace

base::Result<> check_range_request(const RangeRequest& request) {
  if (request.key().empty()) return base::Error(Errc::kEmptyKey);
  if (!RangeRequest::SortOrder_IsValid(request.sort_order()) || !RangeRequest::SortTarget_IsValid(request.sort_target()))
    return base::Error(Errc::kInvalidSortOption);
  return {};
}

base::Result<> check_range_stream_request(const RangeRequest& request) {
  ETCDPP_TRY(check_range_request(request));
  if (request.sort_order() == RangeRequest::DESCEND ||
      (request.sort_order() == RangeRequest::ASCEND && request.sort_target() != RangeRequest::KEY))
    return base::Error(Errc::kRangeStreamSortOrder);
  if (request.min_mod_revision() != 0 || request.max_mod_revision() != 0 || request.min_create_revision() != 0 ||
      request.max_create_revision() != 0)
    return base::Error(Errc::kRangeStreamRevisionFilter);
  return {};
}

bool has_too_many_operations(base::BytesView txn, std::size_t max_operations) {
  std::array<std::size_t, kFailure + 1> counts{};
  visit_operations(txn, [&](std::uint32_t field, base::BytesView) { return ++counts[field] <= max_operations; });
  const std::size_t operations = std::ranges::max(counts);
  if (operations > max_operations) return true;
  bool found = false;
  visit_operations(txn, [&](std::uint32_t field, base::BytesView operation) {
    proto::WireReader reader(operation);
    while (field != kCompare && !found && reader.next())
      found = reader.is_bytes() && reader.number() == RequestOp::kRequestTxnFieldNumber && has_too_many_operations(reader.bytes(), max_operations - operations);
    return !found;
  });
  return found;
}

base::Result<> check_put_request(const etcdserverpb::PutRequest& request) {
  if (request.key().empty()) return base::Error(Errc::kEmptyKey);
  if (request.ignore_value() && !request.value().empty()) return base::Error(Errc::kValueProvided);
  if (request.ignore_lease() && request.lease() != 0) return base::Error(Errc::kLeaseProvided);
  return {};
}

base::Result<> check_delete_range_request(const etcdserverpb::DeleteRangeRequest& request) {
  if (request.key().empty()) return base::Error(Errc::kEmptyKey);
  return {};
}

base::Result<> check_txn_request(const TxnRequest& request, std::size_t max_operations) {
  ETCDPP_TRY(check_txn_shape(request, static_cast<std::int64_t>(max_operations)));
  if (writes_a_key_twice(request.success()) || writes_a_key_twice(request.failure())) return base::Error(Errc::kDuplicateKey);
  return {};
}

bool is_read_only(const TxnRequest& request) {
  return all_operations(request, [](const RequestOp& op) { return op.has_request_range(); });
}

bool is_serializable(const TxnRequest& request) {
  return all_operations(request, [](const RequestOp& op) { return op.has_request_range() && op.request_range().serializable(); });
}

}  // namespace etcdpp::server
