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

/// Begins the exports of the database for an archive.
///
/// A database serves only the moments after it. So an *early* export begins when the member opens or has replaced its
/// database, before the archive has found out whether it needs one. The database grows while that lasts.
///
/// Threads: construct it before the member's threads run; then any.
class ArchiveExports {
 public:
  ArchiveExports(const Storage& storage, const base::Clock& clock);

  /// Replaces the early export by one that begins with the next commit.
  void begin_early();
  /// Gives up the early export if the archive has reached it, or has hung for too long.
  void drop_early(std::uint64_t archived_index);
  /// An export that has applied at least `least`. While it waits, it calls `rest`, which returns false to give up.
  base::Result<archive::Maintenance::Exported> take(std::uint64_t least, const std::function<bool()>& rest);
  /// Fails if the export from take() must end, because the pages that it holds have made the file too large.
  base::Result<> check_growth() const;

 private:
  /// If the member stops, it may never get a result.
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
  std::atomic<std::uint64_t> most_unused_bytes_{0};
  std::mutex mutex_;
  std::shared_ptr<Pending> early_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::server
