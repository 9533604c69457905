#pragma once

#include <cstddef>
#include <optional>

#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/pins.h>
#include <etcdpp/mvcc/range_reader.h>
#include <etcdpp/query/long_answer.h>
#include <etcdpp/query/txn_comparison.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// A read-only transaction that is too long to be read at once. It decides in slices which branch is executed, and
/// lists what must be read for the answer. Everything is read at one revision. Threads: one at a time.
class ReadOnlyTxn {
 public:
  /// `pin` protects `revision` from compactions.
  ReadOnlyTxn(etcdserverpb::TxnRequest request, std::int64_t revision, mvcc::Pin pin)
      : request_(std::make_shared<const etcdserverpb::TxnRequest>(std::move(request))), revision_(revision), pin_(std::move(pin)) {}

  /// Looks at about `budget` keys. If the result is empty, call it again.
  base::Result<std::optional<UnreadAnswer>> plan(const mvcc::Views& views, const mvcc::RangeReader& reader, std::size_t budget);

 private:
  base::Result<UnreadAnswer> answer(const mvcc::Views& views, const mvcc::RangeReader& reader, bool succeeded);

  std::shared_ptr<const etcdserverpb::TxnRequest> request_;
  const std::int64_t revision_;
  mvcc::Pin pin_;
  int compared_ = 0;
  std::optional<TxnComparison> comparison_;
};

/// Whether a range within a transaction can be answered at `revision`. Unlike in a separate Range, the revision must
/// not be negative.
base::Result<> check_range_revision(std::int64_t revision, std::int64_t current, std::int64_t compacted);
/// Runs a transaction that reads little and writes nothing, with one reader. It is for services, without the log.
base::Result<> run_read_only_txn(const mvcc::RangeReader& reader, const etcdserverpb::TxnRequest& request,
                                 etcdserverpb::TxnResponse& response);

}  // namespace etcdpp::server
