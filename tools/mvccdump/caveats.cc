#include "caveats.h"

#include <etcdpp/base/shell_command.h>
#include <etcdpp/inspect/database/lost_commit.h>
#include <etcdpp/inspect/log_rest.h>

namespace etcdpp::mvccdump {

namespace {

namespace database = inspect::database;

/// A name for a printed command to write to.
std::string unused_name(base::Env& env, const std::string& wish) {
  std::string name = wish;
  for (int n = 2; env.exists(name); ++n) name = wish + "." + std::to_string(n);
  return name;
}

std::string lost_commit_text(base::Env& env, const std::string& file, const database::LostCommit& lost) {
  const std::string rescued = unused_name(env, "rescued.db");
  return "this answer may be about an old state: in " + base::printable(file) + ", " + lost.problem.where + " " +
         lost.problem.what + ".\nThis command writes the later state into a new database:\n  " +
         base::ShellCommand("mvccdump").word("salvage").path(file).path(rescued).text();
}

}  // namespace

Subject examine(base::Env& env, std::string_view command, const database::Options& options, const LogFlags& log,
                base::ProgressBar& progress) {
  std::vector<std::string> paths{options.path};
  if (command == "diff" && options.other != options.path) paths.push_back(options.other);
  // These commands report a lost commit themselves, or read the other one.
  const bool knows_lost_commits = command == "verify" || command == "salvage" || options.salvage;
  // An export to a name that is taken fails at once.
  const bool applies_log = command == "export" && !log.database_only && !env.exists(options.bbolt);
  Subject subject;
  for (const std::string& path : paths) {
    const auto file = database::find_database(env, path);
    if (!file) continue;
    if (const auto lost = knows_lost_commits ? std::nullopt : database::find_lost_commit(env, *file))
      subject.caveats.push_back({lost_commit_text(env, *file, *lost), lost->certain});
    const auto rest = database::find_log_rest(env, *file, path == options.path ? log.wal_dir : "");
    if (!rest || rest->shortfall().empty()) continue;
    auto whole = applies_log ? make_whole_state(env, *rest, options, progress) : std::optional<WholeState>();
    if (!whole)
      subject.caveats.push_back(
          {"the log could not be applied to a copy: " + base::printable(whole.error().message())});
    if (whole && *whole) subject.whole.emplace(**std::move(whole));
    subject.caveats.push_back({subject.whole ? subject.whole->note : rest->warning(env)});
  }
  return subject;
}

}  // namespace etcdpp::mvccdump
