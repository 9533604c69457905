#include <ostream>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/rfc3339.h>
#include <etcdpp/config/typed_time.h>
#include <etcdpp/recovery/errc.h>
#include <etcdpp/recovery/restore.h>

#include "file_commands.h"
#include "reports/past_report.h"
#include "reports/restored_commands.h"
#include "restore_flags.h"
#include "session/session.h"
#include "stores/past_search.h"
#include "stores/unfinished_restore.h"
#include "system/offline_failure.h"
#include "system/scratch_directory.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

constexpr const char* kScratchName = "replaying";

Outcome<std::int64_t> read_time(const std::string& text, std::int64_t now) {
  const auto time = config::parse_time("--to-time", text, now);
  if (!time) return fail(kBadArgs, time.error().context);
  if (time->wall_milliseconds > now) return fail(kBadArgs, "--to-time " + go_quote(text) + " is in the future");
  return time->wall_milliseconds;
}

Outcome<PastWish> read_past_wish(const Session& session, const base::Clock& clock) {
  const Flags& flags = session.flags;
  PastWish wish{.latest = flags.boolean("latest"), .dry_run = flags.boolean("dry-run")};
  if (session.arguments().empty()) return fail(kBadArgs, "restore needs at least one archive, data directory, WAL directory or snapshot");
  if (auto known = check_report_format(session); !known) return std::unexpected(known.error());
  const bool to_revision = flags.changed("to-revision"), to_time = flags.changed("to-time"), to_index = flags.changed("to-index");
  if (to_index && to_time) return fail(kBadArgs, "--to-index and --to-time exclude each other");
  if (to_revision && to_time) return fail(kBadArgs, "--to-revision and --to-time exclude each other");
  if (wish.latest && (to_revision || to_time || to_index)) return fail(kBadArgs, "--latest excludes --to-revision, --to-time and --to-index");
  if (!to_revision && !to_time && !to_index && !wish.latest && !wish.dry_run) return fail(kBadArgs, "restore needs --to-revision or --to-time, or --latest; --dry-run shows what is possible");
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

/// The command with its paths and keys.
base::ShellCommand restore_from(const Session& session) {
  base::ShellCommand command(session.program);
  command.word("restore");
  for (const std::string& path : session.arguments()) command.path(path);
  for (const std::string& file : session.flags.list("identity")) command.flag("--identity", file);
  if (session.flags.boolean("include-deleted")) command.word("--include-deleted");
  return command;
}

/// The whole command as it was typed, with another value for one flag.
base::ShellCommand same_restore_with(const Session& session, const std::string& changed, const std::string& value) {
  base::ShellCommand command = restore_from(session);
  command.flag(changed, value);
  for (const Flags::Flag& flag : session.flags.all()) {
    const std::string name = std::string("--") + flag.spec.name;
    if (!flag.changed || name == changed || flag.spec.kind == FlagKind::kList || name == "--user" || name == "--password" || name == "--include-deleted") continue;
    if (flag.spec.kind == FlagKind::kBool) command.word(name + "=" + flag.value);
    else command.flag(name, flag.value);
  }
  return command;
}

/// A duration means another moment at each run, and each member of a cluster needs a run.
Outcome<> check_fixed_time(const Session& session, const PastWish& wish, const recovery::RestoreOptions& options) {
  if (wish.dry_run || !wish.state.time || !config::parse_time("--to-time", session.flags.text("to-time"), 0).value().is_relative) return {};
  const auto cluster = config::parse_initial_cluster(options.member.initial_cluster);
  if (!cluster || cluster->size() == 1) return {};
  const base::ShellCommand fixed = same_restore_with(session, "--to-time", base::rfc3339(*wish.state.time));
  return fail(kError, "a duration in --to-time would give each member of the cluster another state. This names the same moment, and prints the commands for the other members:\n  " + fixed.text());
}

TermWish term_wish(const Flags& flags) {
  if (flags.changed("term")) return TermWish::kGiven;
  const bool has_old_form = flags.changed("to-revision") && flags.changed("to-index") && flags.changed("expect-hash") && flags.changed("initial-cluster-token") && !flags.changed("timeline");
  return has_old_form ? TermWish::kMaybeFirst : TermWish::kNone;
}

/// Unless --term gives it, the term is above the mark, or that of the members that were already restored.
Outcome<> choose_term(const Session& session, const HighWaterMark& mark, PastSources& sources, const std::string& scratch, recovery::RestoreOptions& options, PastReport& report,
                      base::ProgressBar& progress) {
  const TermWish wish = term_wish(session.flags);
  if (wish == TermWish::kGiven) options.term = static_cast<std::uint64_t>(session.flags.integer("term"));
  else if (options.format == recovery::Format::kEtcdpp) options.term = mark.next_term();
  if (options.term == 1 || report.dry_run) return {};
  const auto unfinished = find_unfinished_restore(sources, options, wish, scratch, progress);
  if (!unfinished) return failed_offline(unfinished.error());
  if (!*unfinished) {
    if (wish == TermWish::kMaybeFirst) report.doubts.emplace_back("If etcdpp 0.2.0 or older, which prints no --term, has restored the first member, restore this one again with --term 1, or the two cannot form a cluster.");
    return {};
  }
  const auto& [term, explanation] = **unfinished;
  const std::string new_term = std::to_string(mark.next_term());
  if (!term) return fail(kError, explanation + " Nothing was written. This command starts a new cluster instead:\n  " + same_restore_with(session, "--term", new_term).text());
  report.doubts.push_back(explanation + " To start a new cluster instead, add --term " + new_term + ".");
  options.term = *term;
  return {};
}

/// Warns if clients may have seen a higher revision or term than the cluster starts with.
void warn_if_below(const HighWaterMark& mark, const recovery::RestoreOptions& options, PastReport& report) {
  const std::int64_t revision = report.point->revision;
  if (mark.revision() > revision && options.bump_revision <= static_cast<std::uint64_t>(mark.revision() - revision))
    report.doubts.push_back("Clients may have seen revisions up to " + std::to_string(mark.revision()) + ". If they will use the restored cluster, restore with " + mark.bump_flags(revision) + ".");
  if (options.term == 1)
    report.doubts.emplace_back("The Raft term starts again from 1. Use an --initial-cluster-token that no earlier cluster had, or clients such as Patroni will reject the "
                               "restored cluster, and old members can interfere with it.");
}

Outcome<PastReport> restore_past(const Session& session, PastSources& sources, const PastWish& wish, HighWaterMark& mark, recovery::RestoreOptions options, ScratchDirectory& scratch,
                                 base::ProgressBar& progress) {
  if (const auto unpacked = sources.unpack_snapshots(scratch.path(), progress); !unpacked) return failed_offline(unpacked.error());
  // This opens a file in `scratch` for `options.rows`. `options` is a copy, so the file is closed on return.
  auto found = find_past_state(sources, wish, options.rows, scratch.path(), options.clock, progress);
  if (!found) return failed_offline(found.error());
  PastReport& report = *found;
  if (!report.point) return std::move(report);
  mark.add(report.history);
  if (wish.bump_above != nullptr) options.bump_revision = mark.bump_from(report.point->revision);
  if (auto chosen = choose_term(session, mark, sources, scratch.path(), options, report, progress); !chosen) return std::unexpected(chosen.error());
  warn_if_below(mark, options, report);
  if (wish.dry_run) return std::move(report);
  // A signal counts when the directory is complete.
  const base::Result<> written = scratch.without_interruption([&]() -> base::Result<> {
    progress.begin("writing " + options.data_dir, 0);
    ETCDPP_ASSIGN(const recovery::Restored restored, recovery::restore(options, [&progress](std::uint64_t done, std::uint64_t total) -> base::Result<> {
                    progress.set(done, total);
                    return {};
                  }));
    report.directory = restored.data_dir;
    // Entries that change no key may follow on a revision, and the archives may learn of later times.
    base::ShellCommand same_state = restore_from(session);
    if (!report.timeline.empty() || !sources.older.empty()) same_state.flag("--timeline", report.timeline.empty() ? kTimelineOfFormat1 : report.timeline);
    same_state.flag("--to-revision", std::to_string(report.point->revision));
    if (report.point->index != 0) same_state.flag("--to-index", std::to_string(report.point->index));
    same_state.flag("--term", std::to_string(options.term));
    report.commands = commands_after_restore(options, restored, same_state);
    report.start = restored_text(options, restored, report.commands);
    return {};
  });
  if (!written) return failed_offline(written.error());
  return std::move(report);
}

Outcome<> run_past_restore(Session& session) {
  const base::SystemClock clock;
  auto wish = read_past_wish(session, clock);
  if (!wish) return std::unexpected(wish.error());
  auto options = read_restore_flags(session, clock);
  if (!options) return std::unexpected(options.error());
  if (const std::int64_t term = session.flags.integer("term"); session.flags.changed("term") && (term < 1 || term > kMaxRestoredTerm))
    return fail(kBadArgs, "--term must be between 1 and " + std::to_string(kMaxRestoredTerm));
  while (options->data_dir.size() > 1 && options->data_dir.ends_with('/')) options->data_dir.pop_back();
  if (auto fixed = check_fixed_time(session, *wish, *options); !fixed) return fixed;
  // Nobody should wait for what must fail.
  options->scratch = options->data_dir + "/" + kScratchName;
  const base::Result<> usable = recovery::check_restore(*options);
  if (!usable && (wish->names_a_state() || usable.error().code != recovery::Errc::kExists)) return failed_offline(usable.error());
  base::ProgressBar progress(clock, base::ProgressBar::standard_error());
  auto sources = PastSources::open(session.arguments(), session.flags, progress);
  if (!sources) return failed_offline(sources.error());
  HighWaterMark mark;
  mark.add(*sources);
  if (wish->latest && !session.flags.changed("bump-revision")) wish->bump_above = &mark;
  if (auto chosen = sources->choose_timeline(wanted_timeline(session.flags)); !chosen) return chosen;
  // A dry run that only asks what is possible stays out of a directory that is in use.
  const auto scratch = ScratchDirectory::create({.result = options->data_dir + (usable ? "" : ".dry-run"), .name = kScratchName, .inputs = session.arguments(), .dry_run = wish->dry_run});
  if (!scratch) return failed_offline(scratch.error());
  if (wish->names_a_state()) session.io.err << (*scratch)->warning();
  options->scratch = (*scratch)->outer_path();
  const auto report = restore_past(session, *sources, *wish, mark, *options, **scratch, progress);
  progress.clear();
  if (!report) return std::unexpected(report.error());
  return session.printer->past(*report);
}

}  // namespace

Command restore_command() {
  using enum FlagKind;
  std::vector<FlagSpec> flags = restore_flags();
  flags.insert(flags.end(), {{"to-revision", 0, kInt, "0", "restore the state after the transaction that made this revision"},
                             {"to-time", 0, kText, "", "restore the state of this time (2026-03-01T12:00:00Z), or of so long ago (10m); needs an archive"},
                             {"to-index", 0, kInt, "0", "restore the state after this WAL entry; with --to-revision, also check its revision"},
                             {"latest", 0, kBool, "false", "restore the newest state; unless --bump-revision is given, continue a billion revisions above every timeline"},
                             {"term", 0, kInt, "0", "Raft term to start in, the same on all members (default: above every timeline, or 1 with --format etcd)"},
                             kIdentityFlag,
                             kIncludeDeletedFlag,
                             kStoreTimeoutFlag,
                             kTimelineFlag, kLifeFlag,
                             {"dry-run", 0, kBool, "false", "show what would be used and what can be restored, without writing anything"}});
  return {.name = "restore",
          .group = "Cluster maintenance commands",
          .summary = "Creates the data directory of a new member from a backup, at any point in time",
          .arguments = "<path>...",
          .details = "Creates the data directory of a new member from a backup, at any point in time. Nothing is overwritten.\n\n"
                     "The paths are archives (--wal-archive of etcdppd), data directories of members of etcd or etcdpp, WAL directories and\n"
                     "snapshots, in any combination. They are only read. If a member is running, its WAL is used, but not its database.\n"
                     "An archive or a snapshot may be in a bucket: s3://BUCKET/PREFIX. An archive lacks the writes of the last seconds.\n\n"
                     "The working files need about three times the size of the database on the disk of --data-dir, and disappear at the end.\n"
                     "Unless --term is 1, the cluster gets a new ID, so that it cannot disturb members of the old cluster that still run.\n"
                     "For a cluster of several members, it prints the command for each other member, which names and checks the same state.\n"
                     "--to-time must then be a timestamp, because a duration would select a different time in each run.",
          .examples = "$ etcdppctl restore s3://backups/etcd --identity backup.key --latest --data-dir /var/lib/etcd\n"
                      "$ etcdppctl restore /backup/archive /var/lib/etcd --dry-run\n"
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
