#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include <etcdpp/backend/database.h>
#include <etcdpp/inspect/database/command.h>

namespace etcdpp::inspect::database {

/// The part of a database that `export --bbolt` writes. It is itself a database on which a member can start.
///
///  - With --rev, the history ends at that revision.
///  - With --prefix, there are only the keys with that prefix, and only the leases that they use. The keys keep their
///    revisions. Their history would have gaps, which no member accepts, so the result is compacted at its revision.
///
/// Only keys have a history. Users, roles, members and alarms are therefore the current ones. A lease that a key needs,
/// but that has ended since, is granted again with kNewLeaseSeconds, because its TTL is no longer known.
///
/// Damaged rows are left out, and counted in the context. Threads: one.
class Excerpt {
 public:
  static constexpr std::int64_t kNewLeaseSeconds = 3600;

  /// Errors: kCompacted, kFutureRevision, and those of Source.
  static base::Result<Excerpt> choose(Context& context, Source& source);

  /// Visits the rows of a bucket in order.
  base::Result<> scan(Bucket bucket, const backend::RowVisitor& visit);
  /// The revision of the result, or 0 if it is the whole database.
  std::int64_t revision() const { return revision_; }
  std::uint64_t keys() const { return values_.size(); }
  /// Valid after the scan of bucket `lease`.
  std::uint64_t new_leases() const { return new_leases_; }

 private:
  using Rows = std::map<base::Bytes, base::Bytes>;
  Excerpt(Context& context, Source& source) : context_(context), source_(source) {}
  bool is_compacted() const { return !context_.options.prefix.empty() && revision_ > 1; }
  base::Result<> scan_history(const backend::RowVisitor& visit);
  base::Result<> scan_values(const backend::RowVisitor& visit);
  void choose_leases(Rows& rows);

  Context& context_;
  Source& source_;
  std::int64_t revision_ = 0;
  /// The rows that have the values of the keys at `revision_`, and the leases of these keys. Both ascend.
  std::vector<mvcc::Revision> values_;
  std::vector<std::uint64_t> leases_;
  std::uint64_t new_leases_ = 0;
};

}  // namespace etcdpp::inspect::database
