#pragma once

#include <memory>

#include <etcdpp/auth/changes.h>
#include <etcdpp/auth/state.h>
#include <etcdpp/backend/backend.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/store.h>

namespace etcdpp::server {

/// The users and roles of an AppliedState. It keeps three things equal: the auth::State by which apply judges, the rows
/// of the three auth buckets, and what the next View carries (view_auth.h).
///
/// Threads: the apply loop. Ownership: the backend and the store must outlive it.
class StoredUsers {
 public:
  StoredUsers(backend::Backend& backend, mvcc::Store& store) : backend_(backend), store_(store) {}

  /// Reads the buckets. Call it once, before anything else. A row that cannot be decoded is logged and left out.
  base::Result<> load(base::Logger& logger);

  const auth::State& state() const { return *state_; }
  /// The rows go into the write buffer of the entry that is being applied.
  void apply(const auth::Change& change);

 private:
  void write(const auth::Row& row);
  void use(std::shared_ptr<const auth::State> state);

  backend::Backend& backend_;
  mvcc::Store& store_;
  std::shared_ptr<const auth::State> state_;
};

}  // namespace etcdpp::server
