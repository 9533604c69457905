#pragma once

#include <string>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/key_value.h>
#include <etcdpp/mvcc/range_reader.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// The keys of an answer, in the order and number for the client. The rows borrow from the reader.
struct RangeSelection {
  std::vector<mvcc::RangeRow> rows;
  /// The rows from a RangeSelector, as elements of RangeResponse.kvs. Either these or `rows` are set.
  std::string selected;
  std::int64_t current_revision = 0;
  std::int64_t count = 0;
  bool more = false;
};

/// Reads the whole answer to a RangeRequest. Use it for short answers.
base::Result<RangeSelection> select_range(const mvcc::RangeReader& reader, const etcdserverpb::RangeRequest& request);

mvcc::RangeOptions range_options(const etcdserverpb::RangeRequest& request);

/// Appends the selection to `out` as the fields kvs, more and count of a RangeResponse. `out` may already have a
/// header. The rows are copied as they are stored.
void append_selection(const RangeSelection& selection, std::string& out);
/// Appends one element of RangeResponse.kvs. It has no value if the row was read only from the index.
void append_row(const mvcc::RangeRow& row, std::string& out);
void append_encoded_row(base::BytesView row, std::string& out);
void append_encoded_row(const mvcc::KeyValue& kv, std::string& out);
/// Appends RangeResponse.more and .count, if they are not zero.
void append_range_end(bool more, std::int64_t count, std::string& out);
/// The same as a message. It also sets the revision in the header.
base::Result<> fill_response(const RangeSelection& selection, etcdserverpb::RangeResponse& response);

}  // namespace etcdpp::server
