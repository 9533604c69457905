#include "stopped_member.h"

#include <algorithm>

#include <etcdpp/recovery/errc.h>
#include <etcdpp/wal/layout.h>

namespace etcdpp::recovery {

base::Result<std::unique_ptr<base::File>> lock_stopped_member(base::Env& env, const std::string& wal_dir) {
  if (!env.exists(wal_dir)) return base::Error(Errc::kNoData, "there is no log in " + wal_dir + "; if it is elsewhere, name its directory with --wal-dir");
  ETCDPP_ASSIGN(const auto names, env.list(wal_dir));
  const auto newest = std::find_if(names.rbegin(), names.rend(), [](const std::string& name) { return wal::parse_segment_name(name).has_value(); });
  if (newest == names.rend()) return base::Error(Errc::kNoData, "there is no log in " + wal_dir + "; if it is elsewhere, name its directory with --wal-dir");
  ETCDPP_ASSIGN(auto file, env.open(wal_dir + "/" + *newest, base::OpenMode::kReadWrite));
  if (auto locked = file->lock(false); !locked) {
    if (locked.error().code != base::EnvErrc::kLocked) return base::Error(std::move(locked.error()));
    return base::Error(Errc::kRunning, "another process is using " + file->path() + "; stop the member first");
  }
  return file;
}

}  // namespace etcdpp::recovery
