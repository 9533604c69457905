#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

#include "member_files.h"

/// The checks of a start (libs/server/datadir), with the same readers, but without locks and without changes.
/// tests/e2e/dump_tools/start_verdicts.py compares them with real starts.
namespace etcdpp::inspect {

/// Whether a start would read this database without an error.
bool start_reads_database(base::Env& env, const std::string& file);

/// Whether restored files lie beside the promises of an earlier member, which a start accepts.
bool is_restored_in_place(base::Env& env, const MemberFiles& files);

/// Why a start would not go on with a database that it can read.
struct Objection {
  enum class About : std::uint8_t {
    kLog,       ///< It is broken, or ends too early.
    kDatabase,  ///< It is missing, or older than the log.
    kPair,      ///< Each may be sound, but they cannot be used together, or not by this release.
  };
  About about = About::kLog;
  std::string what{};
};

/// Compares the log with the database, or with none. Errors: those of the system.
base::Result<std::optional<Objection>> find_objection(base::Env& env, const MemberFiles& files);

}  // namespace etcdpp::inspect
