#pragma once

#include <memory>
#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/work_directory.h>
#include <etcdpp/inspect/database/command.h>
#include <etcdpp/inspect/log_rest.h>

namespace etcdpp::mvccdump {

/// The state that `export` writes: a stopped member's database, with the writes that only its log has.
struct WholeState {
  /// The copy to which the log was applied, and the directory that has it.
  std::string path;
  std::unique_ptr<base::WorkDirectory> directory;
  /// What was applied, and what may still be missing. It is safe for a terminal.
  std::string note;
};

/// There is no result if the log has nothing to apply, or if its member is running.
///
/// A snapshot begins a new cluster, so it gets every entry that may have been acknowledged. Other exports get the
/// committed ones. The copy is made beside the exported file, or else in TMPDIR. Errors: those of
/// recovery::apply_rest().
base::Result<std::optional<WholeState>> make_whole_state(base::Env& env, const inspect::database::LogRest& rest,
                                                         const inspect::database::Options& options,
                                                         base::ProgressBar& progress);

}  // namespace etcdpp::mvccdump
