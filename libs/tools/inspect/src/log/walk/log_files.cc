#include "log_files.h"

#include <optional>

#include <etcdpp/base/data_paths.h>
#include <etcdpp/wal/errc.h>

namespace etcdpp::inspect::log {

namespace {

std::string_view base_name(std::string_view path) { return path.substr(path.rfind('/') + 1); }
std::string_view folder_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string_view::npos ? std::string_view() : path.substr(0, slash);
}

std::string hole(const std::string& before, const std::string& after) {
  const auto a = wal::parse_segment_name(base_name(before));
  const auto b = wal::parse_segment_name(base_name(after));
  if (!a || !b || b->sequence == a->sequence + 1) return {};
  return "between " + std::string(base_name(before)) + " and " + std::string(base_name(after));
}

base::Result<LogFiles> in_directory(base::Env& env, const std::string& path, std::vector<std::string> names) {
  LogFiles log;
  log.name = path;
  log.whole_directory = true;
  for (const std::string& inner : {wal::wal_directory(path), base::DataPaths::of_member_dir(path).wal_dir()}) {
    if (auto listed = env.list(inner)) {
      log.name = inner;
      names = std::move(*listed);
      const std::string snap = base::DataPaths::of_member_dir(folder_of(inner)).snap_dir();
      if (env.list(snap)) log.snap_directory = snap;
      break;
    }
  }
  for (const std::string& name : names) {
    if (name.ends_with(".broken") && name.contains(".wal.")) log.kept_copies.push_back(name);
    if (name == "0.tmp" || name == "1.tmp") log.in_preparation.push_back(name);
    if (!wal::parse_segment_name(name)) continue;
    const std::string file = log.name + "/" + name;
    if (!log.files.empty() && log.missing.empty()) log.missing = hole(log.files.back(), file);
    log.files.push_back(file);
  }
  if (log.files.empty()) return base::Error(wal::Errc::kFileNotFound, path + " contains no WAL segments (*.wal); name a data directory or a log directory");
  return log;
}

// Whether this file continues the last segment of the log.
bool continues(const LogFiles& log, const std::string& path) {
  if (log.whole_directory) return false;
  const auto before = wal::parse_segment_name(base_name(log.files.back()));
  const auto here = wal::parse_segment_name(base_name(path));
  return before && here && here->sequence > before->sequence && folder_of(log.files.back()) == folder_of(path);
}

}  // namespace

bool LogFiles::from_first() const {
  const auto id = wal::parse_segment_name(base_name(files.front()));
  return id && id->sequence == 0;
}

base::Result<std::vector<LogFiles>> find_logs(base::Env& env, std::span<const std::string> paths) {
  std::vector<LogFiles> logs;
  for (std::string path : paths) {
    while (path.size() > 1 && path.ends_with('/')) path.pop_back();
    auto names = env.list(path);
    if (names) {
      ETCDPP_ASSIGN(LogFiles log, in_directory(env, path, std::move(*names)));
      logs.push_back(std::move(log));
      continue;
    }
    if (names.error().code != std::errc::not_a_directory) return names.error();
    if (!logs.empty() && continues(logs.back(), path)) {
      LogFiles& log = logs.back();
      if (log.missing.empty()) log.missing = hole(log.files.back(), path);
      log.files.push_back(path);
      log.name = folder_of(path).empty() ? "." : folder_of(path);
    } else {
      LogFiles log;
      log.name = path;
      log.files = {path};
      logs.push_back(std::move(log));
    }
  }
  return logs;
}

}  // namespace etcdpp::inspect::log
