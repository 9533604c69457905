#pragma once

#include <string>

namespace etcdpp::repair {

/// A reason to look for a repair.
struct Finding {
  enum class Kind {
    kDatabase,    ///< The database is damaged.
    kLog,         ///< A scrub has found damage in the log. It counts if examine() finds it too.
    kRequested,   ///< The operator asks for a refill.
    kRolledBack,  ///< The member has made promises that its files do not record.
    kLogRefused,  ///< A start has refused the log.
    kUnclear,     ///< A start has failed, and only examine() can tell whether damage is the cause.
  };
  Kind kind = Kind::kUnclear;
  /// One line with file and offset, for the log and the report.
  std::string what{};
};

}  // namespace etcdpp::repair
