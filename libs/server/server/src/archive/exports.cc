#include "exports.h"

#include <algorithm>
#include <utility>

#include <etcdpp/state/errc.h>

namespace etcdpp::server {
namespace {

constexpr base::Duration kMaxEarlyExportAge = std::chrono::minutes(1);
/// An export may leave this much of the file unused, or as much as is in use.
constexpr std::uint64_t kGrowthForExport = 1U << 30;

std::uint64_t unused_bytes(const backend::Sizes& sizes) {
  return sizes.allocated - std::min(sizes.allocated, sizes.live);
}

}  // namespace

void ArchiveExports::Pending::begin(const base::Result<std::shared_ptr<const backend::Database>>& database,
                                    const base::Clock& clock) {
  auto begun = [&]() -> base::Result<archive::Maintenance::Exported> {
    if (!database) return database.error();
    ETCDPP_ASSIGN(auto source, exchange::Export::begin(*database));
    return archive::Maintenance::Exported{std::move(source), clock.wall_milliseconds()};
  }();
  const std::lock_guard lock(mutex);
  result = std::move(begun);
}

std::optional<std::uint64_t> ArchiveExports::Pending::index() {
  const std::lock_guard lock(mutex);
  return result && *result ? std::optional((*result)->database->consistent_index()) : std::nullopt;
}

ArchiveExports::ArchiveExports(const Storage& storage, const base::Clock& clock)
    : storage_(storage), clock_(clock), early_(std::make_shared<Pending>()) {
  early_->asked_at = clock.now();
  early_->begin(storage.database(), clock);
}

std::shared_ptr<ArchiveExports::Pending> ArchiveExports::ask() const {
  auto pending = std::make_shared<Pending>();
  pending->asked_at = clock_.now();
  // The read transaction must begin within the call, so that it sees exactly this commit.
  storage_.commit([pending, &clock = clock_](const auto& database) { pending->begin(database, clock); });
  return pending;
}

void ArchiveExports::begin_early() {
  auto pending = ask();
  const std::lock_guard lock(mutex_);
  early_ = std::move(pending);
}

void ArchiveExports::drop_early(std::uint64_t archived_index) {
  const std::lock_guard lock(mutex_);
  if (!early_) return;
  const auto index = early_->index();
  if ((index && *index <= archived_index) || clock_.now() > early_->asked_at + kMaxEarlyExportAge) early_.reset();
}

base::Result<archive::Maintenance::Exported> ArchiveExports::take(std::uint64_t min_index,
                                                                  const std::function<bool()>& sleep) {
  const backend::Sizes sizes = storage_.sizes();
  max_unused_bytes_ = unused_bytes(sizes) + std::max(kGrowthForExport, sizes.live);
  std::shared_ptr<Pending> pending;
  {
    const std::lock_guard lock(mutex_);
    pending.swap(early_);
  }
  if (!pending || pending->index() < min_index) pending = ask();
  do {
    const std::lock_guard lock(pending->mutex);
    if (pending->result) return *std::move(pending->result);
  } while (sleep());
  return base::Error(Errc::kStopped);
}

base::Result<> ArchiveExports::check_growth() const {
  if (unused_bytes(storage_.sizes()) <= max_unused_bytes_) return {};
  return base::Error(
      std::make_error_code(std::errc::file_too_large),
      "the upload of a base snapshot was cancelled, because it took so long that the database file grew too much");
}

}  // namespace etcdpp::server
