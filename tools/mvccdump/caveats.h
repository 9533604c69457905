#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/inspect/database/command.h>

#include "whole_state.h"

namespace etcdpp::mvccdump {

/// A reason why an answer may not be the whole truth, although the database could be read. It is printed after the
/// answer, on standard error.
struct Caveat {
  /// The text is safe for a terminal, and may have several lines.
  std::string text;
  /// Whether the reason is damage, which the exit code must show.
  bool is_damage = false;
};

/// The flags about the log of PATH.
struct LogFlags {
  std::string wal_dir;
  bool database_only = false;
};

/// What a command is about to read.
struct Subject {
  /// If it is set, the command reads it instead of PATH.
  std::optional<WholeState> whole;
  std::vector<Caveat> caveats;
};

/// Examines the databases of a command, and their logs. For `export`, it applies the log to a copy if that is needed.
Subject examine(base::Env& env, std::string_view command, const inspect::database::Options& options,
                const LogFlags& log, base::ProgressBar& progress);

/// What a start would make of each database of a command, if there is something to say. `verified` tells that the
/// command has found PATH whole.
std::vector<Caveat> start_verdicts(base::Env& env, std::string_view command, const inspect::database::Options& options,
                                   const LogFlags& log, bool verified, base::ProgressBar& progress);

}  // namespace etcdpp::mvccdump
