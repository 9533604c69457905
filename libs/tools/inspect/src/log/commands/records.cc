#include <etcdpp/inspect/log/records.h>

#include <algorithm>
#include <map>

#include <etcdpp/wal/record_data.h>

#include "log/walk/log_walker.h"
#include "log/entries/minimal_version.h"

namespace etcdpp::inspect::log {

base::Result<LogEnd> read_records(base::Env& env, const std::string& path, const DumpHooks& hooks, const RecordVisitor& visit) {
  const std::string paths[] = {path};
  ETCDPP_ASSIGN(const std::vector<LogFiles> logs, find_logs(env, paths));
  LogWalker walker(env, logs.front(), hooks);
  for (;;) {
    ETCDPP_ASSIGN(const bool more, walker.next());
    if (!more) break;
    const FoundFrame& frame = walker.frame();
    if (frame.verdict == FrameVerdict::kOk && !frame.behind_end && !frame.phantom) ETCDPP_TRY(visit(frame.record));
  }
  return LogEnd{walker.ending(), walker.text(), walker.zeros_follow()};
}

base::Result<unsigned> version_for_log(base::Env& env, const std::string& path) { return version_for_log(env, path, std::nullopt); }

base::Result<unsigned> version_for_log(base::Env& env, const std::string& path, std::optional<std::uint64_t> behind) {
  const std::string paths[] = {path};
  ETCDPP_ASSIGN(const std::vector<LogFiles> logs, find_logs(env, paths));
  const DumpHooks hooks;
  LogWalker walker(env, logs.front(), hooks);
  std::map<std::uint64_t, EtcdVersion> newer;  // the entries that the oldest version does not know, by index
  EtcdVersion oldest = 300;
  for (;;) {
    ETCDPP_ASSIGN(const bool more, walker.next());
    if (!more) break;
    const FoundFrame& frame = walker.frame();
    if (frame.verdict != FrameVerdict::kOk || frame.behind_end || frame.phantom) continue;
    if (frame.record.type == static_cast<std::int64_t>(wal::RecordType::kSnapshot)) {
      if (const auto marker = wal::decode_marker(frame.record.data); marker && !behind)
        newer.erase(newer.begin(), newer.upper_bound(marker->index));
    } else if (const auto& entry = walker.entry()) {
      newer.erase(newer.lower_bound(entry->index), newer.end());  // this entry replaces them
      if (const EtcdVersion version = minimal_version_of(*entry); version > oldest && entry->index > behind.value_or(0))
        newer.emplace(entry->index, version);
    }
  }
  for (const auto& [index, version] : newer) oldest = std::max(oldest, version);
  return unsigned{oldest};
}

}  // namespace etcdpp::inspect::log
