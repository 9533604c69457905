#include <etcdpp/proto/lock_queue.h>

#include <string>
#include <string_view>

#include <etcdpp/base/bytes.h>

namespace etcdpp::proto {
namespace {

namespace pb = etcdserverpb;

pb::TxnRequest txn_if_created_at(const LockQueue::Place& place) {
  pb::TxnRequest txn;
  pb::Compare& compare = *txn.add_compare();
  compare.set_target(pb::Compare::CREATE);
  compare.set_key(place.key);
  compare.set_create_revision(place.revision);
  return txn;
}

/// A key that has been deleted and created again has a later revision, so this also proves the place.
pb::Compare last_write_is(const LockQueue::Place& place, std::int64_t revision) {
  pb::Compare compare;
  compare.set_target(pb::Compare::MOD);
  compare.set_key(place.key);
  compare.set_mod_revision(revision);
  return compare;
}

/// The first key that one of the last operations of a transaction has read. 1 means the last one.
const mvccpb::KeyValue* key_read_by(const pb::TxnResponse& answer, int from_end) {
  if (answer.responses_size() < from_end) return nullptr;
  const pb::RangeResponse& range = answer.responses(answer.responses_size() - from_end).response_range();
  return range.kvs().empty() ? nullptr : &range.kvs(0);
}

}  // namespace

// '0' is the byte after '/'.
LockQueue::LockQueue(std::string_view name) : prefix_(std::string(name) + '/'), end_(std::string(name) + '0') {}

std::string LockQueue::key_of(std::int64_t lease) const {
  const auto bits = static_cast<std::uint64_t>(lease);
  return lease < 0 ? prefix_ + '-' + base::hex(0 - bits) : prefix_ + base::hex(bits);
}

pb::TxnRequest LockQueue::join(std::int64_t lease, std::string_view value) const {
  const Place absent{.key = key_of(lease), .revision = 0};
  pb::TxnRequest txn = proclaim(absent, lease, value);
  txn.add_failure()->mutable_request_range()->set_key(absent.key);
  pb::RangeRequest holder = first();
  holder.set_keys_only(true);
  *txn.add_success()->mutable_request_range() = holder;
  *txn.add_failure()->mutable_request_range() = holder;
  return txn;
}

LockQueue::Joined LockQueue::joined(std::int64_t lease, const pb::TxnResponse& answer) const {
  Joined result;
  if (answer.succeeded()) {
    result.own.set_key(key_of(lease));
    result.own.set_create_revision(answer.header().revision());
    result.own.set_mod_revision(answer.header().revision());
  } else {
    result.own = own(answer);
  }
  const mvccpb::KeyValue* const holder = key_read_by(answer, 1);
  result.first = holder && holder->create_revision() == result.own.create_revision();
  return result;
}

pb::TxnRequest LockQueue::look(const Place& place) const {
  pb::TxnRequest txn = txn_if_created_at(place);
  pb::RangeRequest& itself = *txn.add_success()->mutable_request_range();
  itself.set_key(place.key);
  itself.set_keys_only(true);
  pb::RangeRequest& before = *txn.add_success()->mutable_request_range();
  before = first();
  before.set_sort_order(pb::RangeRequest::DESCEND);
  before.set_max_create_revision(place.revision - 1);
  before.set_keys_only(true);
  return txn;
}

const mvccpb::KeyValue* LockQueue::ahead(const pb::TxnResponse& look) {
  return key_read_by(look, 1);
}

const mvccpb::KeyValue& LockQueue::own(const pb::TxnResponse& look) {
  const mvccpb::KeyValue* const found = key_read_by(look, 2);
  return found ? *found : mvccpb::KeyValue::default_instance();
}

pb::TxnRequest LockQueue::rewrite(const Place& place, std::int64_t lease, std::string_view value) const {
  pb::TxnRequest txn = proclaim(place, lease, value);
  txn.mutable_success()->MergeFrom(look(place).success());
  return txn;
}

pb::TxnRequest LockQueue::rewrite_unchanged(const Place& place, std::int64_t written_at, std::int64_t lease,
                                            std::optional<std::string_view> value) const {
  pb::TxnRequest txn = rewrite(place, lease, value.value_or(""));
  *txn.mutable_compare(0) = last_write_is(place, written_at);
  txn.mutable_success(0)->mutable_request_put()->set_ignore_value(!value);
  return txn;
}

pb::TxnRequest LockQueue::withdraw(const Place& place, std::int64_t written_at,
                                   const std::optional<Place>& behind) const {
  pb::TxnRequest txn = leave(place);
  *txn.mutable_compare(0) = last_write_is(place, written_at);
  if (behind) *txn.add_compare() = txn_if_created_at(*behind).compare(0);
  *txn.mutable_failure() = look(place).success();
  txn.mutable_failure(0)->mutable_request_range()->set_keys_only(false);
  return txn;
}

pb::TxnRequest LockQueue::proclaim(const Place& place, std::int64_t lease, std::string_view value) {
  pb::TxnRequest txn = txn_if_created_at(place);
  pb::PutRequest& put = *txn.add_success()->mutable_request_put();
  put.set_key(place.key);
  put.set_value(std::string(value));
  put.set_lease(lease);
  return txn;
}

pb::TxnRequest LockQueue::leave(const Place& place) {
  pb::TxnRequest txn = txn_if_created_at(place);
  txn.add_success()->mutable_request_delete_range()->set_key(place.key);
  return txn;
}

pb::RangeRequest LockQueue::first() const {
  pb::RangeRequest range;
  range.set_key(prefix_);
  range.set_range_end(end_);
  range.set_sort_target(pb::RangeRequest::CREATE);
  range.set_sort_order(pb::RangeRequest::ASCEND);
  range.set_limit(1);
  return range;
}

pb::WatchCreateRequest LockQueue::arrivals(std::int64_t after) const {
  pb::WatchCreateRequest watch = changes(prefix_, after);
  watch.set_range_end(end_);
  watch.add_filters(pb::WatchCreateRequest::NODELETE);
  return watch;
}

pb::WatchCreateRequest LockQueue::changes(std::string_view key, std::int64_t after) {
  pb::WatchCreateRequest watch;
  watch.set_key(std::string(key));
  watch.set_start_revision(after + 1);
  return watch;
}

pb::WatchCreateRequest LockQueue::deletion(std::string_view key, std::int64_t after) {
  pb::WatchCreateRequest watch = changes(key, after);
  watch.add_filters(pb::WatchCreateRequest::NOPUT);
  return watch;
}

}  // namespace etcdpp::proto
