#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/backend/bucket.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/recovery/new_member.h>

namespace etcdpp::recovery {

class NewDatabase;
class Staging;

/// The server for which a data directory is written.
enum class Format { kEtcdpp, kEtcd };

/// Writes the data directory of a member of a new cluster that begins with existing rows.
///
/// The directory has the database, a log that adds the members, and a snapshot file. A member that starts from it needs
/// no --initial-… flags, and has the ids that the flags of its NewMember give. Membership, ids and log are those that
/// `etcdutl snapshot restore` writes.
///
///     ETCDPP_ASSIGN(auto directory, MemberDirectory::create(options));
///     directory->add(Bucket::kAlarm, key, value);      // in the order of backend::kBuckets and of their keys
///     ETCDPP_TRY(directory->finish());                 // complete and durable under its name
///
/// The rows of the former members are left out. Those of the new members, the consistent index and the term replace
/// the corresponding rows that are passed to add().
///
/// Durability: everything is built in a directory with another name, which is renamed when all of
/// it is on disk. A crash or a kill leaves no directory from which a member could start; the next MemberDirectory with
/// the same target removes what is left.
/// Threads: one. Errors: kExists, kBusy, and those of backend, bolt, wal and the system.
class MemberDirectory {
 public:
  struct Options {
    base::Env& env;
    const base::Clock& clock;
    /// Must be absent or empty. It may be a mount point or a link. `lost+found` and an empty log directory do not count.
    std::string data_dir;
    /// Must be absent or empty, too. If the string is empty, the log is in the data directory.
    std::string wal_dir;
    NewMember member;
    Format format = Format::kEtcdpp;
    /// The file from which the rows come. It is never taken for a part of a leftover.
    std::string source{};
    /// A directory of the caller, which may be in `data_dir`.
    std::string scratch{};
    /// A database that already has the rows of the bucket `key`, or "". See backend::FreshDatabase::adopt().
    std::string file_to_adopt{};
  };
  static base::Result<std::unique_ptr<MemberDirectory>> create(const Options& options);
  ~MemberDirectory();

  base::Result<> add(backend::Bucket bucket, base::BytesView key, base::BytesView value);
  /// Adds a row, which replaces a later add() of the same key. The row must sort after all rows that add() has received so far.
  void put(backend::Bucket bucket, base::BytesView key, base::BytesView value);
  /// Starts the member in a higher Raft term, which is safe only under a cluster ID that no old member has. The entries
  /// keep term 1, so that they never look newer than real ones. Call it before finish().
  void raise_term(std::uint64_t term, std::uint64_t new_cluster_id);
  base::Result<> finish();

  /// The directories that an interrupted attempt had left, and that create() has removed.
  const std::vector<std::string>& removed_leftovers() const;

 private:
  using RowName = std::pair<backend::Bucket, base::Bytes>;

  MemberDirectory(const Options& options, std::unique_ptr<Staging> staging);
  base::Result<> write_changes_before(backend::Bucket bucket, base::BytesView key);
  base::Result<> write_first_change();
  base::Result<> write_log();

  Options options_;
  std::uint64_t term_;
  std::unique_ptr<Staging> staging_;
  std::unique_ptr<NewDatabase> database_;
  /// The rows of put() that are not written yet.
  std::map<RowName, base::Bytes> changes_;
};

}  // namespace etcdpp::recovery
