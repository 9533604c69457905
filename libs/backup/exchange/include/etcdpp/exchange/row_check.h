#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/backend/bucket.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/revision.h>

namespace etcdpp::exchange {

/// Receives the rows of the ten buckets, in the order of backend::kBuckets and of their keys.
using RowSink = std::function<base::Result<>(backend::Bucket bucket, base::BytesView key, base::BytesView value)>;

/// The facts in the database of a member that decide whether, and how, it can be taken over.
struct EtcdFacts {
  std::uint64_t consistent_index = 0;
  std::uint64_t term = 0;
  std::optional<std::string> storage_version;
  std::string cluster_version;
  bool auth_enabled = false;
  bool downgrading = false;
  /// The keys of bucket `members`: ids in hexadecimal.
  std::vector<std::string> members;
  bool has_keys = false;
  /// Buckets that no current version of etcd knows. They are not copied. Only Import sets this.
  std::vector<std::string> foreign_buckets;
  /// Those of `members` that are learners.
  std::vector<std::string> learners{};

  /// Whether no etcd has ever run on this database. A start of etcd that failed leaves such a file.
  bool empty() const { return consistent_index == 0 && members.empty() && !has_keys; }
};

/// Checks each row of a database from etcd or from another member before this member uses it. It refuses whatever
/// Store::restore would refuse, and collects the EtcdFacts.
///
/// Import uses it for the rows of a bbolt file, and the server for rows that another member sends (row_stream.h).
/// Threads: one. Errors: kBadRow, with the origin, the bucket and the row.
class RowCheck {
 public:
  /// Each error message begins with `origin`, which is a path or the sender of the rows.
  explicit RowCheck(std::string origin) : origin_(std::move(origin)) {}

  /// The rows of bucket `key` must come in ascending order of revision.
  base::Result<> add(backend::Bucket bucket, base::BytesView key, base::BytesView value);
  /// The facts in the rows so far.
  const EtcdFacts& facts() const { return facts_; }
  std::uint64_t rows() const { return rows_; }

 private:
  base::Error bad_row(backend::Bucket bucket, base::BytesView key, const std::string& why) const;
  base::Result<> add_key_row(base::BytesView key, base::BytesView value);
  base::Result<> add_meta_row(base::BytesView key, base::BytesView value);

  const std::string origin_;
  EtcdFacts facts_;
  std::uint64_t rows_ = 0;
  mvcc::Revision last_{0, -1};
};

}  // namespace etcdpp::exchange
