#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/repair/decision.h>
#include <etcdpp/repair/finding.h>
#include <etcdpp/repair/promises.h>
#include <etcdpp/wal/record.h>

namespace etcdpp::repair {

/// The settings of a member that matter for a repair.
struct Setting {
  std::string data_dir;
  /// Empty if the log is in `member/wal`.
  std::string wal_dir{};
  Mode mode = Mode::kRefill;
  base::Duration interval = std::chrono::hours(24);
  /// Since 1970.
  std::int64_t now_milliseconds = 0;
  /// Whether the operator has given --force-new-cluster or --force-truncate-wal.
  bool forced = false;
  /// Whether --initial-cluster names other members. It counts only if no file tells the members.
  bool names_others = false;
  std::uint64_t segment_size_bytes = wal::kSegmentSize;
};

struct Examination {
  Facts facts;
  /// The promises as they are stored, or else as far as the other files tell them.
  Promises promises;
};

/// Collects the facts for decide(). It reads the whole log, but only a few pages of the database: the finding says
/// whether that is damaged. It changes nothing. Errors: kNewerFormat, and those of the system that are not damage,
/// such as a missing permission.
base::Result<Examination> examine(base::Env& env, const Setting& setting, Finding::Kind finding);

}  // namespace etcdpp::repair
