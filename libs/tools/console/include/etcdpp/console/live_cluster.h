#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/key_value.h>

namespace etcdpp::console {

/// What the console needs of a running cluster. `etcdppctl ui` implements it with the code of its other commands. No
/// function changes anything in the cluster.
///
/// Threads: the functions may run at the same time, but none beside itself. Errors: a context is a whole message.
class LiveCluster {
 public:
  virtual ~LiveCluster() = default;

  struct Reading {
    /// What `status -w json` prints, but without the checks of examine().
    std::string status;
    /// What `top -w json` prints for the time since the last call. The first call has no rates.
    std::string top;
  };
  virtual base::Result<Reading> read() = 0;
  /// What `status -w json` prints. This costs the members more than read().
  virtual base::Result<std::string> examine() = 0;

  /// Saves a snapshot in a new file. The result is false if the user is not allowed to.
  virtual base::Result<bool> save_snapshot(const std::string& path, base::ProgressBar& progress) = 0;

  struct Revisions {
    std::int64_t newest = 0;
    std::int64_t compacted = 0;
  };
  using ChangeVisitor = std::function<void(const mvcc::KeyValue& kv, bool deleted)>;
  /// Visits the changes that the cluster still has of the keys with a prefix.
  virtual base::Result<Revisions> read_changes(base::BytesView prefix, const ChangeVisitor& visit) = 0;

  // A click waits for the following functions, so they give up after a moment.

  /// The newest revision. The user must be allowed to read the keys with `prefix`.
  virtual base::Result<std::int64_t> revision(base::BytesView prefix) = 0;
  /// A key as it was at a revision, for mvcc::decode_key_value().
  virtual base::Result<base::Bytes> row(base::BytesView key, std::int64_t revision) = 0;

  struct Lease {
    std::int64_t granted_seconds = 0;
    std::int64_t remaining_seconds = 0;
  };
  /// The result is empty if the lease has ended.
  virtual base::Result<std::optional<Lease>> lease(std::int64_t id) = 0;
};

}  // namespace etcdpp::console
