#pragma once

#include <cstdint>
#include <optional>

#include <etcdpp/base/bytes.h>

namespace etcdpp::usage {

/// The prefix under which a request for `key` and `range_end` is counted. All keys of the range have it, so the pages
/// of a list count together. Each prefix that is returned here is a part of the first argument.
base::BytesView prefix_of_range(base::BytesView key, base::BytesView range_end);

// These functions take encoded messages, which may be cut off or malformed.

/// The prefix that a RangeRequest reads.
base::BytesView prefix_of_range_request(base::BytesView message);
/// How many of the `count` keys in its range a RangeRequest returns.
std::int64_t keys_returned(base::BytesView message, std::int64_t count);
/// The prefix that a TxnRequest reads, if its first operation is a range.
std::optional<base::BytesView> prefix_of_txn_read(base::BytesView message);
/// The prefix of the key in an mvccpb.Event.
base::BytesView prefix_of_event(base::BytesView message);

}  // namespace etcdpp::usage
