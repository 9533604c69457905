#include <ostream>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/rfc3339.h>
#include <etcdpp/recovery/errc.h>
#include <etcdpp/recovery/history.h>
#include <etcdpp/recovery/lineage.h>
#include <etcdpp/recovery/past_state.h>
#include <etcdpp/recovery/restore.h>

#include "file_commands.h"
#include "reports/past_report.h"
#include "reports/restored_commands.h"
#include "restore_flags.h"
#include "session/session.h"
#include "system/offline_failure.h"
#include "system/scratch_directory.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

constexpr const char* kScratchName = "replaying";

/// What the flags ask for, besides the new member.
struct PastWish {
  std::vector<std::string> paths;
  recovery::WantedState state;
  bool dry_run = false;

  bool names_a_state() const { return state.revision || state.time || state.index; }
};

Outcome<std::int64_t> read_time(const std::string& text, std::int64_t now) {
  std::optional<std::int64_t> time = base::parse_rfc3339(text);
  if (!time)
    if (const auto before = parse_duration(text)) time = now - std::chrono::duration_cast<std::chrono::milliseconds>(*before).count();
  if (!time) return fail(kBadArgs, "--to-time is a time such as 2026-03-01T12:00:00Z, or a duration before now such as 10m, not " + go_quote(text));
  if (*time > now) return fail(kBadArgs, "--to-time " + go_quote(text) + " is in the future");
  return *time;
}

Outcome<PastWish> read_past_wish(const Session& session, const base::Clock& clock) {
  const Flags& flags = session.flags;
  PastWish wish{.paths = session.arguments(), .state = {}, .dry_run = flags.boolean("dry-run")};
  if (wish.paths.empty()) return fail(kBadArgs, "restore needs at least one archive, data directory, log directory or snapshot");
  if (!session.printer) return fail(kBadFeature, "unsupported output format");
  // This is checked before anything is written.
  if (const std::string_view output = session.printer->name(); output != "simple" && output != "table" && output != "json")
    return fail(kBadFeature, std::string(output) + " not supported as output format");
  const bool to_revision = flags.changed("to-revision"), to_time = flags.changed("to-time"), to_index = flags.changed("to-index");
  if (to_index && to_time) return fail(kBadArgs, "--to-index and --to-time exclude each other");
  if (to_revision && to_time) return fail(kBadArgs, "--to-revision and --to-time exclude each other");
  if (!to_revision && !to_time && !to_index && !wish.dry_run) return fail(kBadArgs, "restore needs --to-revision or --to-time; --dry-run shows what is possible");
  if (to_revision) {
    wish.state.revision = flags.integer("to-revision");
    if (*wish.state.revision < 1) return fail(kBadArgs, "--to-revision must be at least 1");
  }
  if (to_index) {
    if (flags.integer("to-index") < 1) return fail(kBadArgs, "--to-index must be at least 1");
    wish.state.index = static_cast<raft::Index>(flags.integer("to-index"));
  }
  if (to_time) {
    const auto time = read_time(flags.text("to-time"), clock.wall_milliseconds());
    if (!time) return std::unexpected(time.error());
    wish.state.time = *time;
  }
  return wish;
}

/// The entry that was the last one at that time.
base::Result<recovery::PastTarget> target_at(const PastWish& wish, const recovery::Times& times) {
  if (wish.state.index) return recovery::PastTarget{.index = wish.state.index};
  if (!wish.state.time) return recovery::PastTarget{.revision = wish.state.revision};
  if (times.before) return recovery::PastTarget{.index = times.before->index};
  if (!times.first) return base::Error(recovery::Errc::kUnreachable, "only archives know times, and none of these paths is one; name the directory of --wal-archive too, or use --to-revision");
  return base::Error(recovery::Errc::kUnreachable, "the archives know the times from " + base::rfc3339(times.first->wall_milliseconds) + " to " + base::rfc3339(times.last->wall_milliseconds) +
                                                       ", and " + base::rfc3339(*wish.state.time) + " is before them; --to-revision may reach further back");
}

/// Finds the state in the files, and writes it into options.snapshot, unless that is empty.
base::Result<PastReport> find_state(const PastWish& wish, const recovery::RestoreOptions& options, recovery::ReadOf how_much, const std::string& scratch, base::ProgressBar& progress) {
  base::Env& env = base::posix_env();
  PastReport report;
  report.dry_run = wish.dry_run;
  ETCDPP_ASSIGN(report.history, recovery::read_history(env, wish.paths, wish.state, how_much, scratch, progress));
  recovery::PastStates states(env, options.clock, report.history, scratch, progress);
  ETCDPP_ASSIGN(report.doubts, states.check_snapshots());
  for (std::string& doubt : recovery::doubts_about_history(report.history.members)) report.doubts.push_back(std::move(doubt));
  for (std::string& doubt : recovery::doubts_about_last_writes(env, report.history.members)) report.doubts.push_back(std::move(doubt));
  if (wish.names_a_state()) {
    ETCDPP_ASSIGN(const recovery::PastTarget target, target_at(wish, report.history.times));
    ETCDPP_ASSIGN(report.point, states.make(target, options.snapshot));
    if (wish.state.index && wish.state.revision && *wish.state.revision != report.point->revision)
      return base::Error(recovery::Errc::kOtherState, "these files have revision " + std::to_string(report.point->revision) + " after entry " + std::to_string(report.point->index) + ", and not " +
                                                          std::to_string(*wish.state.revision) + "; name the same files as for the first member");
    if (wish.state.time) report.moment = report.history.times.before;
    if (report.moment && report.moment->revision != report.point->revision)
      return base::Error(recovery::Errc::kOtherCluster, "at entry " + std::to_string(report.point->index) + ", the archive had revision " + std::to_string(report.moment->revision) +
                                                            ", and these files lead to " + std::to_string(report.point->revision) +
                                                            ". They come from two clusters with the same ids; name only the directories of one");
  }
  if (wish.dry_run) {
    ETCDPP_ASSIGN(report.ranges, states.ranges());
  }
  return report;
}

/// The command with its paths.
base::ShellCommand restore_from(const Session& session) {
  base::ShellCommand command(session.program);
  command.word("restore");
  for (const std::string& path : session.arguments()) command.path(path);
  return command;
}

/// A duration means another moment at each run, and each member of a cluster needs a run.
Outcome<> check_fixed_time(const Session& session, const PastWish& wish, const recovery::RestoreOptions& options) {
  if (wish.dry_run || !wish.state.time || base::parse_rfc3339(session.flags.text("to-time"))) return {};
  const auto cluster = config::parse_initial_cluster(options.member.initial_cluster);
  if (!cluster || cluster->size() == 1) return {};
  base::ShellCommand fixed = restore_from(session);
  fixed.flag("--to-time", base::rfc3339(*wish.state.time));
  for (const Flags::Flag& flag : session.flags.all()) {
    const std::string name = std::string("--") + flag.spec.name;
    if (!flag.changed || name == "--to-time" || flag.spec.kind == FlagKind::kList || name == "--user" || name == "--password") continue;
    if (flag.spec.kind == FlagKind::kBool) fixed.word(name + "=" + flag.value);
    else fixed.flag(name, flag.value);
  }
  return fail(kError, "a duration in --to-time would give each member of the cluster another state. This names the same moment, and prints the commands for the other members:\n  " + fixed.text());
}

base::Result<PastReport> restore_past(const Session& session, const PastWish& wish, recovery::RestoreOptions& options, ScratchDirectory& scratch, base::ProgressBar& progress) {
  if (wish.dry_run) return find_state(wish, options, recovery::ReadOf::kAll, scratch.path(), progress);
  options.snapshot = scratch.path() + "/state.db";
  auto found = find_state(wish, options, recovery::ReadOf::kNeeded, scratch.path(), progress);
  if (!found) {
    // Perhaps the moments have misled. If not, this gives the better message.
    ETCDPP_TRY(base::posix_env().make_directories(scratch.path() + "/all"));
    options.snapshot = scratch.path() + "/all/state.db";
    found = find_state(wish, options, recovery::ReadOf::kAll, scratch.path() + "/all", progress);
  }
  if (!found) return found;
  PastReport& report = *found;
  // A signal counts when the directory is complete.
  ETCDPP_TRY(scratch.without_interruption([&]() -> base::Result<> {
    progress.begin("writing " + options.data_dir, 0);
    ETCDPP_ASSIGN(const recovery::Restored restored, recovery::restore(options, [&progress](std::uint64_t done, std::uint64_t total) -> base::Result<> {
                    progress.set(done, total);
                    return {};
                  }));
    report.directory = restored.data_dir;
    // Entries that change no key may follow on a revision, and the archives may learn of later times.
    base::ShellCommand same_state = restore_from(session);
    same_state.flag("--to-revision", std::to_string(report.point->revision));
    if (report.point->index != 0) same_state.flag("--to-index", std::to_string(report.point->index));
    report.commands = commands_after_restore(options, restored, same_state);
    report.start = restored_text(options, restored, report.commands);
    return {};
  }));
  return found;
}

Outcome<> run_past_restore(Session& session) {
  const base::SystemClock clock;
  const auto wish = read_past_wish(session, clock);
  if (!wish) return std::unexpected(wish.error());
  auto options = read_restore_flags(session, clock);
  if (!options) return std::unexpected(options.error());
  while (options->data_dir.size() > 1 && options->data_dir.ends_with('/')) options->data_dir.pop_back();
  if (auto fixed = check_fixed_time(session, *wish, *options); !fixed) return fixed;
  // Nobody should wait for what must fail.
  options->scratch = options->data_dir + "/" + kScratchName;
  const base::Result<> usable = recovery::check_restore(*options);
  if (!usable && (wish->names_a_state() || usable.error().code != recovery::Errc::kExists)) return failed_offline(usable.error());
  base::ProgressBar progress(clock, base::ProgressBar::standard_error());
  // A dry run that only asks what is possible stays out of a directory that is in use.
  const auto scratch = ScratchDirectory::create({.result = options->data_dir + (usable ? "" : ".dry-run"), .name = kScratchName, .inputs = wish->paths, .dry_run = wish->dry_run});
  if (!scratch) return failed_offline(scratch.error());
  if (wish->names_a_state()) session.io.err << (*scratch)->warning();
  options->scratch = (*scratch)->outer_path();
  const auto report = restore_past(session, *wish, *options, **scratch, progress);
  progress.clear();
  if (!report) return failed_offline(report.error());
  return session.printer->past(*report);
}

}  // namespace

Command restore_command() {
  using enum FlagKind;
  std::vector<FlagSpec> flags = restore_flags();
  flags.insert(flags.end(), {{"to-revision", 0, kInt, "0", "restore the state after the transaction that made this revision"},
                             {"to-time", 0, kText, "", "restore the state of this time (2026-03-01T12:00:00Z), or of so long ago (10m); needs an archive"},
                             {"to-index", 0, kInt, "0", "restore the state after this entry of the log, which must have --to-revision if that is given too"},
                             {"dry-run", 0, kBool, "false", "show what would be used and what can be reached, and leave nothing behind"}});
  return {.name = "restore",
          .group = "Cluster maintenance commands",
          .summary = "Creates the data directory of a new member with the state of any moment of the past",
          .arguments = "<path>...",
          .details = "Creates the data directory of a new member with the state of any moment of the past. Nothing is overwritten.\n\n"
                     "The paths are archives (--wal-archive of etcdppd), data directories of members of etcd or etcdpp, log directories and\n"
                     "snapshots, in any mixture. They are only read. A member may be running: its log is then used, and its database is not.\n"
                     "The newest changes are only in the data directories, because an archive gets each part of the log when it is full.\n\n"
                     "The working files need about three times the size of the database on the disk of --data-dir, and disappear at the end.\n"
                     "For a cluster of several members, it prints the command for each other member, which names and checks the same state.\n"
                     "--to-time must then be a time, because a duration would mean another moment at each run.",
          .examples = "$ etcdppctl restore /backup/archive /var/lib/etcd --dry-run\n"
                      "$ etcdppctl restore /backup/archive /var/lib/etcd --to-time 10m --data-dir /var/lib/etcd/restored\n"
                      "$ etcdppctl restore /backup/archive --to-revision 4711 --format etcd",
          .flags = std::move(flags),
          .run = run_past_restore,
          .children = {},
          .group_flags = {},
          .uses_cluster = false,
          .only_here = true};
}

}  // namespace etcdpp::ctl
