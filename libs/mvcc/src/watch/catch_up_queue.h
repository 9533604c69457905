#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include <etcdpp/mvcc/watch_hub.h>

#include "watcher.h"

namespace etcdpp::mvcc {

/// The watchers that wait for old revisions from one source. It decides where each read of that source begins.
///
/// A read serves all watchers whose next revision it contains. Three rules take turns in choosing its beginning:
///
///  - The sweep goes up through the revisions, collects the watchers on its way, and then begins again at the oldest.
///    So watchers that arrive at different revisions and times share their reads.
///  - The watcher that has waited longest without progress. So nobody starves, whoever else arrives.
///  - The watcher that is nearest to the present. So a short way does not wait for long ones.
///
/// The next revision of a watcher must not change while it is in the queue.
class WatchHub::CatchUpQueue {
 public:
  bool empty() const { return by_ticket_.empty(); }
  void insert(Watcher& watcher);
  void erase(const Watcher& watcher);

  /// Chooses the first revision of the next read. The queue must not be empty.
  std::int64_t begin_read();
  /// That read has reached this revision. `at_end` says that there were no later ones.
  void end_read(std::int64_t covered_to, bool at_end);

  /// At most `most` watchers whose next revision is between `first` and `last`. They are sorted by that revision, and
  /// then by ticket, so the one for which a read was chosen comes first.
  std::vector<Watcher*> between(std::int64_t first, std::int64_t last, std::size_t most) const;
  /// The same, but they leave the queue.
  std::vector<Watcher*> take(std::int64_t first, std::int64_t last, std::size_t most);

 private:
  enum class Rule : std::uint8_t { kSweep, kLongestWait, kNearest };

  std::map<std::pair<std::int64_t, std::uint64_t>, Watcher*> by_revision_;
  std::map<std::uint64_t, Watcher*> by_ticket_;
  /// The rule that has chosen the last read.
  Rule rule_ = Rule::kNearest;
  /// The sweep has passed the revisions before this one.
  std::int64_t sweep_ = 0;
  /// The first revision of the last read, and the revision of the first watcher on the sweep's way at that time.
  std::int64_t read_from_ = 0;
  std::int64_t sweep_from_ = 0;
};

}  // namespace etcdpp::mvcc
