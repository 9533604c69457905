#pragma once

#include <memory>
#include <optional>
#include <string>

#include <etcdpp/backend/backend.h>
#include <etcdpp/backend/bucket.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

namespace etcdpp::backend {

class Environment;
class Preallocation;
class WriteTransaction;

/// Creates a database from existing rows: those of an etcd member that is taken over, or of a received snapshot.
///
///     ETCDPP_ASSIGN(auto fresh, FreshDatabase::create(options));   // locks the directory
///     fresh->add(Bucket::kAlarm, key, value);                      // buckets in any order, rows of `key` ascending
///     ETCDPP_TRY(fresh->finish());                                 // from now on, Backend::open() can open it
///
/// Threads: one.
/// Durability: the file has a temporary name until finish() renames it. The destructor, or the next start, removes what
/// an interrupted copy has left.
/// Memory: the rows of one transaction (kSliceBytes).
/// Errors: kLocked; kNotADatabase if there is a database already; kCorrupt if rows are out of order; kNoSpace; those of
/// the system.
class FreshDatabase {
 public:
  static base::Result<std::unique_ptr<FreshDatabase>> create(const Options& options);
  /// Like create(), but saves copying the bucket `key`: it moves the database `file` into place, and empties its other
  /// buckets. add() then skips the rows of `key` up to the file's last one. The caller adds them all the same, because
  /// this falls back to create() if `file` is empty or cannot be moved.
  ///
  /// Nobody else may write to the file any more. A read transaction on its last commit stays valid, because all changes
  /// go into one further commit.
  static base::Result<std::unique_ptr<FreshDatabase>> adopt(const Options& options, const std::string& file);
  FreshDatabase(const FreshDatabase&) = delete;
  FreshDatabase& operator=(const FreshDatabase&) = delete;
  ~FreshDatabase();

  base::Result<> add(Bucket bucket, base::BytesView key, base::BytesView value);
  /// Replaces Options::cluster_id, for an ID that depends on the rows. Call it before finish().
  void set_cluster_id(std::uint64_t id) { options_.cluster_id = id; }
  base::Result<> finish();

  /// The size of one transaction.
  static constexpr std::size_t kSliceBytes = 16u << 20;

 private:
  explicit FreshDatabase(const Options& options);
  base::Result<> begin();
  base::Result<> commit();

  Options options_;
  std::shared_ptr<void> lock_;
  std::unique_ptr<Environment> environment_;
  std::unique_ptr<Preallocation> preallocation_;
  std::unique_ptr<WriteTransaction> transaction_;
  std::uint64_t slice_begin_ = 0;
  std::size_t slice_ = 0;
  std::optional<base::Bytes> last_adopted_key_;
  bool finished_ = false;
};

}  // namespace etcdpp::backend
