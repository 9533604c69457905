#pragma once

#include <optional>

#include <etcdpp/base/result.h>
#include <etcdpp/bolt/reader.h>
#include <etcdpp/bolt/verify.h>
#include <etcdpp/inspect/database/source.h>

namespace etcdpp::inspect::database {

/// The place of a problem that concerns bucket `key` as a whole.
inline constexpr const char* kKeyBucket = "bucket key";

Problem as_problem(const bolt::Problem& problem);

/// Compares bucket `key` with those of earlier commits, if their pages are still in the file.
///
/// Only a compaction removes rows. So if an earlier commit had finished the same compaction as the newest one, all its
/// rows at or below that revision must still exist. The result is empty if nothing is missing, or if there is nothing
/// to compare with.
base::Result<std::optional<Problem>> rows_gone_since_earlier_commit(bolt::Reader& reader);

}  // namespace etcdpp::inspect::database
