#include <etcdpp/inspect/start_verdict.h>

#include <cctype>
#include <optional>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/data_paths.h>
#include <etcdpp/base/shell_command.h>
#include <etcdpp/base/storage_fault.h>
#include <etcdpp/inspect/log/records.h>
#include <etcdpp/repair/known_loss.h>
#include <etcdpp/repair/promises.h>
#include <etcdpp/wal/layout.h>

#include "database/file_check.h"
#include "member_files.h"
#include "repairs.h"
#include "start_checks.h"

namespace etcdpp::inspect {

namespace {

using Start = StartVerdict::Start;
using Found = repair::Finding::Kind;

/// The first of some problems.
class FirstProblem {
 public:
  database::RowCheck::Report report() {
    return [this](const database::Problem& problem) {
      if (text_.empty()) text_ = problem.where + ": " + problem.what;
    };
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

class StartJudge {
 public:
  StartJudge(base::Env& env, MemberFiles files, const StartOptions& options, base::ProgressBar& progress)
      : env_(env), files_(std::move(files)), options_(options), progress_(progress) {}

  StartVerdict judge() && {
    if (auto report = files_.data_dir.empty() ? std::nullopt : report_in(env_, files_.data_dir)) {
      is_set_aside_ = true;
      verdict_.remarks.push_back(*std::move(report));
    }
    if (!has_running_member(env_, files_)) {
      if (const auto checked = check_files(); !checked)
        remark("the files could not be checked: " + checked.error().message());
    }
    // A member may also have begun during the checks.
    if (in_use_ || has_running_member(env_, files_)) verdict_ = {.start = Start::kRunning};
    if (!files_.data_dir.empty() && !is_set_aside_) tell_state_of_member();
    verdict_.headline = headline();
    return std::move(verdict_);
  }

 private:
  void remark(std::string what, std::vector<std::string> commands = {}) {
    verdict_.remarks.push_back({std::move(what), std::move(commands)});
  }

  repair::StartChecks checks() const { return {env_, files_.data_dir, options_.wal_dir}; }
  repair::KnownLoss known_loss() const { return {env_, files_.data_dir, options_.wal_dir}; }

  void tell_state_of_member() {
    if (env_.exists(base::DataPaths(files_.data_dir).diverged()))
      remark("the member has found that its data differ from those of a majority, so it serves no clients");
    verdict_.refilling = repair::is_refilling(env_, files_.data_dir) && !known_loss().promises_are_outdated();
    if (verdict_.refilling)
      remark(
          "the member is being refilled: until the leader has sent everything, these files have only a part of its "
          "data");
    for (StartVerdict::Remark& each : past_repairs(env_, files_.data_dir)) verdict_.remarks.push_back(std::move(each));
  }

  base::Result<> check_files() {
    if (!files_.database.empty() && !options_.database_is_whole) ETCDPP_TRY(check_database());
    if (files_.data_dir.empty()) return {};
    progress_.begin("reading the log", 0);
    if (!is_set_aside_) ETCDPP_TRY(follow_start());
    const bool reads_log = options_.whole_log && !verdict_.log_damaged && !files_.log_directory.empty();
    return reads_log ? check_whole_log() : base::Result<>();
  }

  /// Takes the steps of a start in their order, up to the first that fails.
  base::Result<> follow_start() {
    const auto promises = repair::read_promises(env_, files_.data_dir);
    if (!promises) return refuse(promises.error());
    if (is_restored_in_place(env_, files_)) {
      verdict_.start = Start::kGoesOn;
      remark("the files were restored in place; the member votes only with members of the same restore");
      return {};
    }
    if (const auto checked = checks().check_known_loss(*promises); !checked) {
      remark(checked.error().cause());
      return fail_with(Found::kLogRefused);
    }
    if (*promises && (*promises)->underway) {
      verdict_.start = Start::kRepairs;
      remark("a repair was interrupted, so files may be missing; a start goes on with it");
      return {};
    }
    if (files_.log_directory.empty()) {
      if (!*promises || (*promises)->wal_dir != options_.wal_dir) return {};
      verdict_.log_damaged = true;
      remark("the log is missing");
      return fail_with(Found::kUnclear);
    }
    if (verdict_.database_damaged && !start_reads_database(env_, files_.database)) return fail_with(Found::kDatabase);
    ETCDPP_ASSIGN(const auto etcd, find_etcd_database(env_, files_));
    if (const auto checked = checks().dry_run(etcd); !checked) return refuse(checked.error());
    verdict_.start = Start::kGoesOn;
    if (files_.database.empty()) remark("the database is missing; a start makes it again from the log");
    return {};
  }

  /// Reports the error at which a start would fail. The verdict has its own next steps.
  base::Result<> refuse(const base::Error& error) {
    const std::optional<Found> finding = checks().classify(error);
    // If this reader lacks a permission, that says nothing about the member.
    if (!finding && base::is_system_error(error)) return error;
    verdict_.log_damaged =
        finding == Found::kLogRefused || (finding == Found::kUnclear && base::is_system_error(error));
    if (verdict_.log_damaged)
      remark("the log is damaged (" + error.cause() + ")",
             {base::ShellCommand("waldump").word("--verify").path(files_.log_directory).text()});
    else
      remark(error.cause());
    verdict_.start = Start::kRefuses;
    return finding ? fail_with(*finding) : base::Result<>();
  }

  /// A start that has failed looks for a repair.
  base::Result<> fail_with(Found finding) {
    RepairForecast forecast = forecast_repair(env_, files_, options_.wal_dir, finding);
    verdict_.start = forecast.repairs ? Start::kRepairs : Start::kRefuses;
    if (!forecast.what.empty()) remark(std::move(forecast.what));
    return {};
  }

  base::Result<> check_database() {
    const std::string& file = files_.database;
    ETCDPP_ASSIGN(const auto engine, database::detect_engine(env_, file));
    // A file that stands alone may be anything, and whoever opens it says so.
    if (!engine && files_.data_dir.empty()) return {};
    FirstProblem damage, oddity;
    if (!engine) {
      damage.report()({file, "it has the format of neither etcdpp nor etcd"});
    } else {
      ETCDPP_ASSIGN(const auto check, check_file(env_, file, *engine, progress_, damage.report(), oddity.report()));
      in_use_ = check.in_use;
    }
    checked_database_ = true;
    verdict_.database_damaged = !damage.text().empty();
    const std::string verify = base::ShellCommand("mvccdump").word("verify").path(file).text();
    if (verdict_.database_damaged)
      remark("the database is damaged, so keys may be missing, old or wrong (" + damage.text() + ")",
             {verify, base::ShellCommand("mvccdump").word("salvage").path(file).path("rescued.db").text()});
    else if (!oddity.text().empty())
      remark("the database has something that a member does not write (" + oddity.text() + ")", {verify});
    return {};
  }

  base::Result<> check_whole_log() {
    const auto ignore = [](const wal::Record&) { return base::Result<>(); };
    ETCDPP_ASSIGN(const log::LogEnd end, log::read_records(env_, files_.log_directory, {}, ignore));
    if (end.ending == log::Ending::kIntact || end.ending == log::Ending::kTornTail) return {};
    verdict_.log_damaged = end.ending == log::Ending::kDamaged || end.ending == log::Ending::kUnreadable;
    remark("the log is not intact: " + end.text);
    return {};
  }

  std::string headline() const {
    if (is_set_aside_) return "a repair has set these files aside, and the member no longer uses them";
    switch (verdict_.start) {
      case Start::kRunning:
        return "a member runs on these files, so they were not checked";
      case Start::kRepairs:
        return "a start would repair this directory";
      case Start::kRefuses:
        return "a start would refuse this directory";
      case Start::kGoesOn:
        if (verdict_.is_bad()) return "this directory is damaged, but a start would not notice";
        if (verdict_.refilling) return "a start would go on with the refill";
        return verdict_.remarks.empty() ? "a start would find no damage" : "a start would go on";
      case Start::kUnknown:
        break;
    }
    if (verdict_.database_damaged) return "this database is not whole";
    if (!files_.data_dir.empty() && files_.log_directory.empty())
      return "there is no log here; a start needs it, or a --wal-dir that names it";
    if (!verdict_.remarks.empty()) return "these files need a closer look";
    return checked_database_ ? "no damage was found in this database" : "";
  }

  base::Env& env_;
  const MemberFiles files_;
  const StartOptions& options_;
  base::ProgressBar& progress_;
  StartVerdict verdict_;
  bool checked_database_ = false;
  bool in_use_ = false;
  bool is_set_aside_ = false;
};

}  // namespace

std::string StartVerdict::warning(const std::string& path) const {
  if (remarks.empty()) return {};
  std::string text = base::printable(path) + ": " + headline + ".";
  for (const Remark& remark : remarks) {
    std::string sentence = base::printable(remark.what);
    sentence.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(sentence.front())));
    text += "\n" + sentence + (remark.commands.empty() ? "." : ":");
    for (const std::string& command : remark.commands) text += "\n  " + command;
  }
  return text;
}

StartVerdict judge_start(base::Env& env, const std::string& path, const StartOptions& options,
                         base::ProgressBar& progress) {
  StartVerdict verdict = StartJudge(env, find_member_files(env, path, options.wal_dir), options, progress).judge();
  progress.clear();
  return verdict;
}

}  // namespace etcdpp::inspect
