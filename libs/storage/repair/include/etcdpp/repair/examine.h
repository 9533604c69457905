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
  /// Empty if the WAL is in `member/wal`.
  std::string wal_dir{};
  Mode mode = Mode::kRefill;
  /// --self-repair-interval.
  base::Duration interval = std::chrono::hours(24);
  /// The current Unix time.
  std::int64_t now_milliseconds = 0;
  /// Whether the operator has given --force-new-cluster or --force-truncate-wal.
  bool forced = false;
  /// Whether --initial-cluster names other members. It is used only if the promises file lists none.
  bool names_others = false;
  std::uint64_t segment_size_bytes = wal::kSegmentSize;
};

struct Examination {
  Facts facts;
  /// The contents of the promises file. If that is lost, the ids, term and vote come from the WAL and the database.
  Promises promises;
};

/// Collects the facts for decide(). It reads the whole WAL, but only a few pages of the database: the finding says
/// whether that is damaged. It changes nothing. Errors: kNewerFormat, and system errors that are not damage,
/// such as a missing permission.
base::Result<Examination> examine(base::Env& env, const Setting& setting, Finding::Kind finding);

}  // namespace etcdpp::repair
