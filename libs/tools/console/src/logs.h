#pragma once

#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/inspect/log/log_map.h>

#include "answer.h"

namespace etcdpp::console {

using inspect::log::LogMap;

base::Result<LogMap> map_log(base::Env& env, const std::string& path, base::ProgressBar& progress);
Json outline_json(const LogMap& map);
/// The frames around a byte of a segment, or around the entry with an index. With `bare`, their contents are left out.
Answer list_frames(const LogMap& map, const Question& question);

/// What `waldump --diff` says about each pair of the logs. An empty path has no log.
Answer compare_logs(base::Env& env, const std::vector<std::string>& paths, base::ProgressBar& progress);

}  // namespace etcdpp::console
