#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/backend/page_reader.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::scrub {

/// How far the scrub has come. It is kept in `member/etcdpp/scrub`, so that a member which restarts often is scrubbed
/// too. The file is never synced: if it is lost or wrong, a pass comes too early or leaves something to the next one.
struct Bookmark {
  /// The end of the last pass, in milliseconds since 1970.
  std::int64_t finished_milliseconds = 0;
  /// The present pass continues here in the database, or else at this segment of the log.
  backend::PageReader::Place place{};
  std::optional<std::uint64_t> segment{};
};

/// Without a file, the last pass counts as finished when the data directory was made.
Bookmark read_bookmark(base::Env& env, const std::string& data_dir);
base::Result<> write_bookmark(base::Env& env, const std::string& data_dir, const Bookmark& bookmark);

}  // namespace etcdpp::scrub
