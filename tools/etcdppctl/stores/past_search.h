#pragma once

#include <string>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/recovery/history.h>

#include "high_water_mark.h"
#include "past_sources.h"
#include "reports/past_report.h"

namespace etcdpp::ctl {

/// The state that `restore` or `archive verify` asks for.
struct PastWish {
  recovery::WantedState state{};
  /// The newest one.
  bool latest = false;
  /// Also finds out what else could be restored.
  bool dry_run = false;
  /// Set if `latest` implies a revision bump. Advice to restore an older state instead must keep that bump.
  const HighWaterMark* bump_above = nullptr;

  bool names_a_state() const { return latest || state.revision || state.time || state.index; }
};

/// Fetches what the state needs into `scratch`, and makes the state. Except in a dry run, `rows` gets it.
/// The timeline must be chosen.
///
/// The state is exactly the wanted one. If an object that it needs is missing or damaged, and nothing else has its
/// entries, the error is recovery::Errc::kUnreachable, and names the gap.
base::Result<PastReport> find_past_state(PastSources& sources, const PastWish& wish, exchange::RowSource& rows,
                                         const std::string& scratch, const base::Clock& clock,
                                         base::ProgressBar& progress);

}  // namespace etcdpp::ctl
