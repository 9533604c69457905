#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <unordered_map>

#include "key_rows.h"

namespace etcdpp::inspect::database {

/// Checks every row of a database for what a member would never have written: rows that cannot be decoded or have wrong
/// checksums, revisions and generations in a wrong order, rows whose content names another key, missing or unknown
/// buckets, compaction marks in a wrong order, and revisions without a row. If the rows look valid, they are compared
/// with what else the file says about them.
///
/// Each problem is reported when it is found. Memory: a few words per key.
class RowCheck {
 public:
  using Report = std::function<void(Problem)>;
  explicit RowCheck(const Report& report) : RowCheck(report, report) {}
  /// `oddity` gets the problems that do not mean a loss: other programs add buckets and rows, and etcd has left keys
  /// without their leases.
  RowCheck(Report damage, Report oddity) : report_(std::move(damage)), oddity_(std::move(oddity)) {}

  /// Checks all rows. What cannot be read is reported as a problem too, and so is a scan that ended early.
  void run(Source& source, base::ProgressBar& progress);
  std::uint64_t rows() const { return totals_.rows; }

 private:
  /// The state of a key after the rows so far.
  struct Life {
    std::int64_t created = 0;
    std::int64_t version = 0;
    std::int64_t lease = 0;
    bool lives = false;
  };
  void check_buckets(Source& source);
  void check_key_row(const Row& row);
  void check_meta_row(const Row& row);
  void check_small_row(Bucket bucket, const Row& row);
  void problem(Bucket bucket, base::BytesView key, std::string what);

  void found(Problem problem);

  const Report report_, oddity_;
  RowTotals totals_;
  bool whole_so_far_ = true;
  mvcc::Revision last_{-1, 0};
  std::unordered_map<std::string, Life> keys_;
  std::set<std::uint64_t> leases_;
  CompactionMarks marks_;
  bool has_index_ = false;
};

}  // namespace etcdpp::inspect::database
