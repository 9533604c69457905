#pragma once

#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::recovery {

/// Several renamings that belong together, although a crash can come between them.
///
/// They are noted in a file before the first one is done, each with a checksum of what is renamed. After a crash,
/// take_back() therefore knows what the interrupted process has put in place, and whether it is still unchanged.
/// Nothing is ever replaced. Threads: one. Errors: those of the system.
struct Renaming {
  std::string from;
  std::string to;
};

/// Does the renamings in their order, and makes each durable before the next. `notes` is an empty file.
base::Result<> rename_all(base::Env& env, const std::vector<Renaming>& renamings, base::File& notes);

/// If rename_all() has done some of its renamings but not all, this undoes them. It touches only names within the
/// directories `ours`, and only what is exactly as it was when it was renamed. Any bytes may be in `notes`.
base::Result<> take_back(base::Env& env, base::File& notes, const std::vector<std::string>& ours);

}  // namespace etcdpp::recovery
