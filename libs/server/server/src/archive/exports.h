#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>

#include <etcdpp/archive/maintenance.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/member/ports/storage.h>

namespace etcdpp::server {

/// Opens consistent views of the database (exports), from which the archive's base snapshots are written.
///
/// A base snapshot cannot restore anything older than itself. So an *early* export is opened as soon as the member
/// starts or replaces its database, in case the archive needs it. The database file grows while an export is open.
///
/// Threads: construct it before the member's threads run; then any.
class ArchiveExports {
 public:
  ArchiveExports(const Storage& storage, const base::Clock& clock);

  /// Replaces the early export by one that begins with the next commit.
  void begin_early();
  /// Closes the early export once the archive can restore its state, or after a minute.
  void drop_early(std::uint64_t archived_index);
  /// Returns an export that includes the entry `min_index`. It waits by calling `sleep`, which returns false to cancel.
  base::Result<archive::Maintenance::Exported> take(std::uint64_t min_index, const std::function<bool()>& sleep);
  /// Fails if the export from take() must end, because the pages that it holds have made the file too large.
  base::Result<> check_growth() const;

 private:
  /// A requested export. `result` may stay empty if the member stops.
  struct Pending {
    base::Instant asked_at{};
    std::mutex mutex;
    std::optional<base::Result<archive::Maintenance::Exported>> result ETCDPP_GUARDED_BY(mutex);

    void begin(const base::Result<std::shared_ptr<const backend::Database>>& database, const base::Clock& clock);
    /// Empty until the export has begun.
    std::optional<std::uint64_t> index();
  };
  std::shared_ptr<Pending> ask() const;

  const Storage storage_;
  const base::Clock& clock_;
  std::atomic<std::uint64_t> max_unused_bytes_{0};
  std::mutex mutex_;
  std::shared_ptr<Pending> early_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::server
