#include "caveats.h"

#include <etcdpp/base/shell_command.h>
#include <etcdpp/inspect/database/lost_commit.h>
#include <etcdpp/inspect/log_rest.h>
#include <etcdpp/inspect/start_verdict.h>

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

std::vector<std::string> paths_of(std::string_view command, const database::Options& options) {
  std::vector<std::string> paths{options.path};
  if (command == "diff" && options.other != options.path) paths.push_back(options.other);
  return paths;
}

}  // namespace

Subject examine(base::Env& env, std::string_view command, const database::Options& options, const LogFlags& log,
                base::ProgressBar& progress) {
  // These commands report a lost commit themselves, or read the other one.
  const bool knows_lost_commits = command == "verify" || command == "salvage" || options.salvage;
  // An export to a name that is taken fails at once.
  const bool applies_log = command == "export" && !log.database_only && !env.exists(options.bbolt);
  Subject subject;
  for (const std::string& path : paths_of(command, options)) {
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

std::vector<Caveat> start_verdicts(base::Env& env, std::string_view command, const database::Options& options,
                                   const LogFlags& log, bool verified, base::ProgressBar& progress) {
  std::vector<Caveat> caveats;
  for (const std::string& path : paths_of(command, options)) {
    const inspect::StartOptions how{.wal_dir = path == options.path ? log.wal_dir : "", .database_is_whole = verified};
    const inspect::StartVerdict verdict = inspect::judge_start(env, path, how, progress);
    // Who asks for a salvage knows of the damage, and wants to know whether something is lost.
    const bool salvages = command == "salvage" || options.salvage;
    const bool is_damage = (verdict.database_damaged && !salvages) || (verdict.refilling && command != "verify");
    if (!verdict.remarks.empty()) caveats.push_back({verdict.warning(path), is_damage});
  }
  return caveats;
}

}  // namespace etcdpp::mvccdump
