#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/base/worker.h>
#include <etcdpp/recovery/arriving_hash.h>

namespace etcdpp::recovery {

/// Writes a snapshot into a file while it arrives from a member, and checks its SHA-256.
///
/// The stream of Maintenance.Snapshot is a bbolt database, followed by the SHA-256 of it. The file gets both. It is named
/// `<path>.part` until finish() returns; then it is complete, durable, and has its final name. If the object is
/// destroyed earlier, it removes the file. After a crash, the `.part` file remains. It may be all that somebody has,
/// so the next attempt takes another name (base::TemporaryFile). As in etcd, an existing file with the final name is replaced.
///
/// Threads: one, and a second one that syncs what has been written while more arrives. Otherwise, the disk would have to
/// write the whole file at the end. Memory: 1 MiB. Errors: kNotASnapshot and kWrongHash, and those of the system.
class IncomingSnapshot {
 public:
  /// `threads` says whether the second thread may be used. The result is the same.
  static base::Result<std::unique_ptr<IncomingSnapshot>> create(base::Env& env, const std::string& path, bool threads = true);
  ~IncomingSnapshot();

  /// `<path>.part`: the name of the unfinished file, unless something else has it.
  static std::string partial_path(const std::string& path) { return path + ".part"; }
  /// The name that the unfinished file has got.
  const std::string& unfinished_path() const { return file_.path(); }

  base::Result<> add(base::BytesView bytes);
  base::Result<> finish();
  std::uint64_t bytes() const { return written_ + gathered_.size(); }

 private:
  IncomingSnapshot(std::string path, base::TemporaryFile file);
  base::Result<> flush();
  base::Result<> sync_early();

  const std::string path_;
  base::TemporaryFile file_;
  base::Bytes gathered_;
  std::uint64_t written_ = 0;
  ArrivingHash hash_;

  /// The second thread has a handle of its own for the same file.
  std::unique_ptr<base::File> synced_file_;
  std::uint64_t next_sync_ = 0;
  base::Result<> synced_;
  std::unique_ptr<base::Worker> worker_;  // last, so that it is destroyed first
};

}  // namespace etcdpp::recovery
