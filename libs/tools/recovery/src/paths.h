#pragma once

#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/base/temporary.h>

namespace etcdpp::recovery {

/// `first`, or if something has that name, `<first>.2`, `<first>.3`, and so on.
inline std::string unused_name(base::Env& env, const std::string& first) {
  std::string name = first;
  for (unsigned n = 2; env.exists(name); ++n) name = first + "." + std::to_string(n);
  return name;
}

/// It fails with EEXIST if something has the name `to`.
inline base::Result<> rename_durably(base::Env& env, const std::string& from, const std::string& to) {
  ETCDPP_TRY(env.rename_to_new(from, to));
  return env.sync_directory(base::parent_directory(to));
}

/// Puts a complete file in the place of another one, durably. If that fails, the new file is removed.
inline base::Result<> replace_file(base::Env& env, const std::string& complete, const std::string& path) {
  if (auto renamed = env.rename(complete, path); !renamed) {
    static_cast<void>(env.remove(complete));
    return renamed;
  }
  return env.sync_directory(base::parent_directory(path));
}

}  // namespace etcdpp::recovery
