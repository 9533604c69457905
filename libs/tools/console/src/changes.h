#pragma once

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/inspect/log/changes.h>

#include "answer.h"

namespace etcdpp::console {

/// One page of the view History, newest change first. The parameters `prefix`, `user`, `deletions`, `since` and `until`
/// filter the changes, and the page ends with match number `end`, or with the last. It reads the whole WAL, and keeps
/// only that page in memory.
Answer list_changes(base::Env& env, const inspect::log::WalSource& source, const Subject& subject,
                    const Question& question, base::ProgressBar& progress);

}  // namespace etcdpp::console
