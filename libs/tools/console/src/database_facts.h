#pragma once

#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>

#include "answer.h"

namespace etcdpp::console {

/// What `mvccdump meta` and `members` print about a database, and whether it has an alarm.
Answer describe_database(base::Env& env, const std::string& path, base::ProgressBar& progress);
/// What `mvccdump verify` prints.
Answer verify_database(base::Env& env, const std::string& path, base::ProgressBar& progress);
/// The inspect::StartVerdict on a path.
Answer describe_start(base::Env& env, const std::string& path, base::ProgressBar& progress);

}  // namespace etcdpp::console
