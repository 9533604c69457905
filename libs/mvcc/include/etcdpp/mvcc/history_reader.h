#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/revision_events.h>
#include <etcdpp/mvcc/view.h>

namespace etcdpp::mvcc {

struct HistoryLimits {
  std::size_t revisions = 4000;
  std::size_t bytes = 8 << 20;  ///< At least one revision is read, even if it is larger.
};

/// Old revisions, as the store contains them.
struct History {
  std::vector<RevisionEvents> revisions;
  /// `revisions` contains all events from the wanted revision up to this one.
  std::int64_t covered_to = 0;
  std::int64_t current_revision = 0;
};

/// Reads the events of the revisions from `from` on, out of the buffers and the database. They are for watchers that
/// need revisions which the event log no longer has.
///
/// The `watch` thread calls it, for one slice at a time. Threads: any. It takes a View and a database transaction for
/// the duration of the call.
/// Errors: kCompacted below the compact revision. kBadRow, kRowMissing, and kCorrupt of the backend, if the first
/// revision cannot be read. At a later one, the history ends before it.
base::Result<History> read_history(const Views& views, std::int64_t from, const HistoryLimits& limits = {});

}  // namespace etcdpp::mvcc
