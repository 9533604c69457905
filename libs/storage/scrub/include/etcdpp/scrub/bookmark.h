#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/backend/page_reader.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::scrub {

/// The saved progress of the scrub. It is stored in `member/etcdpp/scrub`, so that a pass resumes after a restart. The
/// file is never fsynced: if it is lost or wrong, a pass merely starts early, or skips data until the next pass.
struct Bookmark {
  /// The end of the last pass, in milliseconds since 1970.
  std::int64_t finished_milliseconds = 0;
  /// Where the current pass resumes: at WAL segment `segment` if that is set, and otherwise at `place` in the database.
  backend::PageReader::Place place{};
  std::optional<std::uint64_t> segment{};
};

/// If the file is missing, the creation of the data directory counts as the end of the last pass.
Bookmark read_bookmark(base::Env& env, const std::string& data_dir);
base::Result<> write_bookmark(base::Env& env, const std::string& data_dir, const Bookmark& bookmark);

}  // namespace etcdpp::scrub
