#pragma once

#include <etcdpp/member/ports/basics.h>
#include <etcdpp/member/ports/reader_pool.h>
#include <etcdpp/member/ports/storage.h>
#include <etcdpp/mvcc/hash_kv.h>
#include <etcdpp/state/waiters.h>

namespace etcdpp::server {

/// How long another member may need for its HashKV: the timeout of a request, and the time to read the database.
base::Duration hash_patience(const config::Config& config, const Storage& storage);

/// Computes HashKV for clients, for other members and for the corruption checks.
///
/// It runs in slices, which take turns with other long reads. Threads: any. Ownership: everything that it refers to must outlive it,
/// and it must outlive its jobs.
class KeyHasher {
 public:
  struct Hash {
    mvcc::KeyValueHash of_keys;
    std::int64_t current_revision = 0;
  };
  KeyHasher(const Basics& basics, const Storage& storage, ReaderPool& readers) : basics_(basics), storage_(storage), readers_(readers) {}

  /// `revision` 0 means the current one. `done` runs in `home`. The errors are those of mvcc::HashKv, and kTooManyRequests.
  void hash(std::int64_t revision, base::Executor& home, Done<Hash> done) const;
  base::Duration patience() const { return hash_patience(basics_.config, storage_); }

 private:
  const Basics basics_;
  const Storage storage_;
  ReaderPool& readers_;
};

}  // namespace etcdpp::server
