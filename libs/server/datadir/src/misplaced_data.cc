#include <etcdpp/datadir/misplaced_data.h>

#include <filesystem>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include <etcdpp/backend/database_file.h>
#include <etcdpp/base/data_paths.h>
#include <etcdpp/base/shell_command.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::server {

namespace {

/// A restore builds the member in this directory, if the data directory exists already.
constexpr std::string_view kRestoringName = "restoring";

bool has_database(base::Env& env, const std::string& data_dir) {
  return env.exists(base::DataPaths(data_dir).etcd_database()) || env.exists(backend::database_path(data_dir));
}

bool has_member(base::Env& env, const std::string& data_dir) {
  return has_database(env, data_dir) || wal::exists(env, base::DataPaths(data_dir).wal_dir());
}

/// The directory above `path`, as it is written. If that is a link, the operator still means this parent.
std::string written_parent(const std::string& path) {
  std::string parent = (std::filesystem::path(path) / "..").lexically_normal();
  if (parent.size() > 1 && parent.ends_with('/')) parent.pop_back();
  return parent;
}

base::Error would_be_empty(const std::string& data_dir, const std::string& finding) {
  return {Errc::kBadDataDirectory,
          fmt::format("{} has no member, so clients would get an empty store, but {}", data_dir, finding)};
}

base::Error found_elsewhere(const std::string& data_dir, const std::string& place) {
  const std::string give_up =
      base::ShellCommand("mv").path(base::DataPaths(place).member_dir()).path(place + "/member.unused").text();
  return would_be_empty(
      data_dir,
      fmt::format("{} has the data of one. To serve them, set --data-dir (ETCD_DATA_DIR) to that directory, with the "
                  "other settings of that member. To begin a new cluster without them, stop that member, and run `{}`",
                  place, give_up));
}

}  // namespace

base::Result<> check_for_misplaced_data(const config::Config& config, const std::string& former_data_dir,
                                        base::Env& env) {
  const std::string data_dir = config.effective_data_dir();
  if (wal::exists(env, config.effective_wal_dir()) || config.initial_cluster_state == "existing") return {};
  // bootstrap() judges a database without its log.
  if (has_database(env, data_dir)) return {};
  if (has_member(env, data_dir)) {
    return would_be_empty(data_dir, fmt::format("there is a log in {}/wal, and none in --wal-dir {}. Correct that flag",
                                                config.member_dir(), config.wal_dir));
  }
  std::vector<std::string> places{written_parent(data_dir)};
  if (!former_data_dir.empty()) {
    // The sandbox of a service hides some directories, such as /home.
    if (const auto names = env.list(former_data_dir); !names && names.error().code == std::errc::permission_denied) {
      return would_be_empty(data_dir, "etcd may have data in " + former_data_dir +
                                          ", which this process may not read. Move them to the data directory. To "
                                          "begin a new cluster without them, set ETCDPP_REPLACES to an empty text");
    }
    places.insert(places.begin(), former_data_dir);
  }
  for (const std::string& name : env.list(data_dir).value_or(std::vector<std::string>())) {
    std::string below = std::filesystem::path(data_dir) / name;
    if (name == kRestoringName && env.exists(base::DataPaths(below).member_dir())) {
      return would_be_empty(data_dir, "a restore has not finished in " + below + ". Wait for it, or repeat it");
    }
    places.push_back(std::move(below));
  }
  for (const std::string& place : places) {
    if (has_member(env, place)) return found_elsewhere(data_dir, place);
  }
  const auto as_member_dir = base::DataPaths::of_member_dir(data_dir);
  if (env.exists(as_member_dir.etcd_database()) || env.exists(as_member_dir.database())) {
    return would_be_empty(data_dir, "it has the files of one. Move its directories into " + config.member_dir());
  }
  return {};
}

}  // namespace etcdpp::server
