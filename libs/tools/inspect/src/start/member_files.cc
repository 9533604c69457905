#include "member_files.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <vector>

#include <etcdpp/base/data_paths.h>
#include <etcdpp/inspect/database/source.h>
#include <etcdpp/inspect/running_member.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::inspect {

namespace {

std::string data_dir_of(base::Env& env, const std::string& path) {
  const bool is_directory = env.list(path).has_value();
  if (is_directory && env.list(wal::member_directory(path))) return path;
  std::error_code failed;
  // Messages keep a relative path if that shows enough.
  for (const std::filesystem::path& given : {std::filesystem::path(path), std::filesystem::absolute(path, failed)}) {
    std::filesystem::path member = given.lexically_normal();
    if (!is_directory || !member.has_filename()) member = member.parent_path();
    if (member.filename() == base::DataPaths::kWal || member.filename() == base::DataPaths::kSnap ||
        member.filename() == base::DataPaths::kOwn)
      member = member.parent_path();
    if (member.filename() == base::DataPaths::kMember)
      return member.has_parent_path() ? member.parent_path().string() : ".";
  }
  return {};
}

}  // namespace

MemberFiles find_member_files(base::Env& env, const std::string& path, const std::string& wal_dir) {
  const std::string named = database::find_database(env, path).value_or("");
  const std::string data_dir = env.exists(path) ? data_dir_of(env, path) : "";
  if (data_dir.empty()) return {.database = named};
  const std::string own = database::find_database(env, wal::member_directory(data_dir)).value_or("");
  const auto name_of = [](const std::string& file) { return std::filesystem::path(file).filename(); };
  if (!named.empty() && name_of(named) != name_of(own)) return {.database = named};
  const std::string log = base::DataPaths(data_dir, wal_dir).wal_dir();
  return {.data_dir = data_dir, .database = own, .log_directory = wal::exists(env, log) ? log : ""};
}

bool has_running_member(base::Env& env, const MemberFiles& files) {
  if (!files.database.empty() && held_by_a_process(files.database + "-lock")) return true;
  if (files.log_directory.empty()) return false;
  const auto is_held = [&](const std::string& name) {
    return wal::parse_segment_name(name) && held_by_a_process(files.log_directory + "/" + name);
  };
  return std::ranges::any_of(env.list(files.log_directory).value_or(std::vector<std::string>()), is_held);
}

}  // namespace etcdpp::inspect
