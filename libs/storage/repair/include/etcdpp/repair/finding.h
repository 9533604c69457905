#pragma once

#include <string>

namespace etcdpp::repair {

/// A problem that makes a member examine its files, and perhaps repair them.
struct Finding {
  enum class Kind {
    kDatabase,    ///< The database is damaged.
    kLog,         ///< The background scrub has found damage in the WAL. examine() must confirm it.
    kRequested,   ///< The operator has run `etcdppctl member repair`.
    kRolledBack,  ///< The member has voted or acknowledged more than its files record.
    kLogRefused,  ///< A start has failed because the WAL is corrupt or incomplete.
    kUnclear,     ///< A start has failed, and only examine() can tell whether damage is the cause.
  };
  Kind kind = Kind::kUnclear;
  /// One line with file and offset, for the server's log and the repair's report.
  std::string what{};
};

}  // namespace etcdpp::repair
