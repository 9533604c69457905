#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <etcdpp/backend/database.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/bolt/sha256.h>
#include <etcdpp/bolt/writer.h>
#include <etcdpp/exchange/row_stream.h>

namespace etcdpp::exchange {

/// Calls a visitor with each row of a bucket, in the order of the keys.
using BucketScan = std::function<base::Result<>(backend::Bucket bucket, const backend::RowVisitor& visit)>;

/// Writes all ten buckets, including empty ones: etcd crashes when it writes to a missing bucket.
base::Result<> write_buckets(const BucketScan& scan, bolt::Writer& writer);

/// Exports the database of a running member, either as a bbolt file like etcd's or as a row stream for another member
/// of etcdpp. Maintenance.Snapshot streams the bbolt file.
///
/// The whole export comes from one LMDB read transaction, which begins right after a commit. Rows, consistent index,
/// term, conf state and the marks of compaction therefore belong together, whatever the member does meanwhile. The rows
/// of a bbolt file are read twice, because the file begins with the position of its root, which is known last. The
/// transaction lasts from begin() to the destructor. During that time, the database cannot reuse pages that are freed
/// (docs/adr/0004-export-transaction.md).
///
///     backend.request_commit([&](auto) { exported = Export::begin(backend.database()); … });
///     ETCDPP_ASSIGN(const std::uint64_t bytes, exported->measure(pace));     // in a thread of its own
///     ETCDPP_ASSIGN(const auto digest, exported->write(send, pace));
///     // or only:
///     ETCDPP_TRY(exported->write_rows(send, pace));
///
/// Threads: one at a time. Memory: a few pages.
/// Errors: those of the backend (kCorrupt stops the member), and those that the callbacks `sink` and `pace` return.
class Export {
 public:
  static base::Result<std::unique_ptr<Export>> begin(std::shared_ptr<const backend::Database> database);

  std::uint64_t consistent_index() const { return consistent_index_; }
  std::uint64_t term() const { return term_; }
  /// For example "3.7.0". Empty if it is not set yet.
  const std::string& storage_version() const { return storage_version_; }

  /// Visits the rows of one bucket, as they will be in the file.
  base::Result<> scan(backend::Bucket bucket, const backend::RowVisitor& visit) const { return transaction_.scan_bucket(bucket, visit); }

  /// Called after each kPaceBytes, with the bytes of rows that were read since the last call. It may wait, and it can
  /// end the export with an error.
  using Pace = std::function<base::Result<>(std::size_t bytes)>;
  /// Computes the size of the bbolt file. Call it before write().
  base::Result<std::uint64_t> measure(const Pace& pace);
  /// The revision of the database. measure() finds it.
  std::int64_t revision() const { return revision_; }
  /// Passes the whole file to `sink`, from the first byte to the last, and returns its SHA-256.
  base::Result<bolt::Sha256::Digest> write(const bolt::Writer::Sink& sink, const Pace& pace);
  /// Passes all rows to `sink`, in the format of row_stream.h. This needs neither measure() nor a second pass.
  base::Result<> write_rows(const RowStreamEncoder::Sink& sink, const Pace& pace);

  static constexpr std::size_t kPaceBytes = 256u << 10;

 private:
  Export(std::shared_ptr<const backend::Database> database, backend::ReadTransaction transaction)
      : database_(std::move(database)), transaction_(std::move(transaction)) {}
  /// Returns a function that scans the buckets of this export and calls `pace` meanwhile. `pace` must outlive that function.
  BucketScan paced(backend::RowCursor::Check check, const Pace& pace) const;

  const std::shared_ptr<const backend::Database> database_;
  const backend::ReadTransaction transaction_;
  std::uint64_t consistent_index_ = 0;
  std::uint64_t term_ = 0;
  std::int64_t revision_ = 1;
  std::string storage_version_;
  bolt::Plan plan_;
};

}  // namespace etcdpp::exchange
