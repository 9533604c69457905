#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <ostream>
#include <utility>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/inspect/log/log_map.h>
#include <etcdpp/recovery/errc.h>

#include "key_commands.h"
#include "session/record_format.h"
#include "session/session.h"
#include "system/offline_failure.h"
#include "system/scratch_directory.h"
#include "undelete/report.h"
#include "undelete/rounds.h"
#include "undelete/sources.h"
#include "undelete/target.h"

namespace etcdpp::ctl {
namespace undelete {
namespace {

Outcome<Wish> read_wish(const Session& session) {
  const Flags& flags = session.flags;
  Wish wish{.prefix = flags.boolean("prefix"),
            .name_space = flags.text("namespace"),
            .layout = Layout(flags.text("storage-prefix")),
            .revision = flags.integer("rev"),
            .all = flags.boolean("all"),
            .overwrite = flags.boolean("overwrite"),
            .skip_lost_leases = flags.boolean("skip-lost-leases"),
            .include_uncertain = flags.boolean("include-uncertain")};
  if (flags.changed("namespace")) {
    if (!session.arguments().empty() || wish.prefix) return fail(kBadArgs, "--namespace excludes a key and --prefix");
    if (wish.name_space.empty() || wish.name_space.contains('/'))
      return fail(kBadArgs, "--namespace needs the name of a namespace of Kubernetes, such as shop");
  } else {
    if (session.arguments().size() != 1) return fail(kBadArgs, "undelete needs one argument, the key, or --namespace");
    wish.key = session.arguments().front();
    if (wish.key.empty() && !wish.prefix) return fail(kBadArgs, "the key is empty; with --prefix, that means all keys");
  }
  if (flags.changed("rev") && wish.revision < 1) return fail(kBadArgs, "--rev must be at least 1");
  if (flags.changed("rev") && wish.all) return fail(kBadArgs, "--rev and --all exclude each other");
  if (flags.changed("from") && flags.list("from").empty()) return fail(kBadArgs, "--from needs a path");
  return wish;
}

/// A plan, or the reason why a source gives none.
using Attempt = std::expected<Plan, std::string>;

base::Result<Attempt> plan_from(const Source& source, const Wish& wish, Target& target, std::uint64_t& last_entry) {
  Past past(wish);
  ETCDPP_ASSIGN(const Reading reading, source(past));
  last_entry = reading.last_entry;
  ETCDPP_ASSIGN(Present present, target.look_up(keys_for_choice(past, reading.span)));
  auto choice = choose(past, reading.span, present);
  if (!choice) {
    for (const std::string& doubt : reading.doubts) choice.error() += "\n" + readable_message(doubt);
    return Attempt(std::unexpect, choice.error());
  }
  for (const std::string& doubt : reading.doubts) choice->remarks.push_back(readable_message(doubt));
  ETCDPP_ASSIGN(present, target.look_up(keys_for_plan(*choice, wish)));
  ETCDPP_ASSIGN(const Leases leases, target.look_up(leases_for_plan(*choice)));
  return make_plan(*std::move(choice), wish, present, leases);
}

/// How much a source helps. After kUncertain, older sources are of no use, but a later WAL may be.
enum class Worth { kNone, kPart, kUncertain, kAll };

bool is_uncertain(const Step& step) {
  return !step.life.uncertain_value.empty() && (step.writes() || step.fate == Fate::kUncertain);
}

Worth worth_of(const Attempt& attempt) {
  if (!attempt || attempt->steps.empty()) return Worth::kNone;
  if (std::ranges::find(attempt->steps, Fate::kLost, &Step::fate) != attempt->steps.end()) return Worth::kPart;
  return std::ranges::any_of(attempt->steps, is_uncertain) ? Worth::kUncertain : Worth::kAll;
}

std::ptrdiff_t count_writes(const Attempt& attempt) {
  return attempt ? std::ranges::count_if(attempt->steps, &Step::writes) : 0;
}

/// A better source must not hide that some keys cannot come back, or that only an uncertain value is known.
void keep_open_keys(const Plan& worse, Plan& better, const Wish& wish) {
  std::map<base::Bytes, std::size_t> planned;
  for (std::size_t i = 0; i < better.steps.size(); ++i) planned.emplace(better.steps[i].key, i);
  for (const Step& step : worse.steps) {
    if (step.fate != Fate::kLost && !is_uncertain(step)) continue;
    const auto known = planned.find(step.key);
    if (known == planned.end()) {
      better.steps.push_back(step);
    } else if (better.steps[known->second].fate == Fate::kLost) {
      better.steps[known->second] = step;
    }
  }
  put_in_order(better.steps, wish.layout);
}

/// Tries sources until one leaves nothing to be desired.
struct PlanSearch {
  const Wish& wish;
  Target& target;
  std::optional<Attempt> best{};
  /// The values of `best` are from before a gap, and the files go on up to this entry. Otherwise it is 0.
  std::uint64_t beyond_gap = 0;

  Worth worth() const { return best ? worth_of(*best) : Worth::kNone; }
  bool is_done() const { return worth() >= Worth::kUncertain; }

  base::Result<> try_each(const std::vector<Source>& sources) {
    for (auto source = sources.begin(); source != sources.end() && !is_done(); ++source) {
      // An older source must not take the place of one that has failed, because its values may be stale.
      std::uint64_t last_entry = 0;
      ETCDPP_ASSIGN(Attempt attempt, plan_from(*source, wish, target, last_entry));
      if (worth() == Worth::kPart && worth_of(attempt) == Worth::kUncertain) {
        keep_open_keys(*attempt, **best, wish);
      } else if (!best || worth_of(attempt) > worth()) {
        best = std::move(attempt);
      }
      if (worth() == Worth::kUncertain) beyond_gap = last_entry;
    }
    return {};
  }

  /// Takes the plan from a WAL if it restores more keys, explains better why it cannot, or comes after a gap.
  base::Result<> try_wal(const Source& source) {
    std::uint64_t last_entry = 0;
    auto attempt = plan_from(source, wish, target, last_entry);
    if (!attempt) return worth() > Worth::kNone ? base::Result<>() : attempt.error();
    if (last_entry < beyond_gap) return {};
    if (!best || count_writes(*attempt) > count_writes(*best) ||
        (count_writes(*best) == 0 && worth_of(*attempt) > worth()) ||
        (beyond_gap != 0 && worth_of(*attempt) > Worth::kNone)) {
      beyond_gap = 0;
      if (best && *best && *attempt) keep_open_keys(**best, **attempt, wish);
      best = *std::move(attempt);
    }
    return {};
  }

  Outcome<Plan> result(const base::Result<>& tried) {
    if (!tried) return client::is_status(tried.error()) ? failed(tried.error()) : failed_offline(tried.error());
    if (!*best) return fail(kError, best->error());
    return **std::move(best);
  }
};

/// Tries the WALs that no database precedes. `tried` is the result of the other sources, and is returned if none is
/// read.
base::Result<> try_remaining_wals(PastSources& places, PlanSearch& search, base::Result<> tried,
                                  const Workplace& place) {
  const auto has_wal = [&](const std::string& path) { return inspect::log::LogMap::exists(place.env, path); };
  const bool is_only_source = places.timeline == nullptr && places.older.empty() && places.files.size() == 1;
  if (!tried && tried.error().code != recovery::Errc::kUnreachable &&
      !(is_only_source && tried.error().code == std::errc::device_or_resource_busy))
    return tried;
  // A lone data directory is always read, because a compaction may have hidden only a part of the deletion.
  if (search.worth() == Worth::kAll && !is_only_source) return tried;
  std::vector<std::string> paths = places.files;
  std::erase_if(paths, std::not_fn(has_wal));
  if (paths.empty() && places.timeline != nullptr && places.reader.faults().empty()) {
    const archive::Coverage coverage = places.timeline->coverage();
    if (const auto newest = coverage.newest(); newest && !coverage.reaches(newest->index)) {
      ETCDPP_ASSIGN(const auto parts,
                    places.reader.fetch(*places.timeline, {newest->index, newest->index}, place.scratch));
      if (!parts.empty() && places.reader.faults().empty()) paths.push_back(parts.back());
    }
  }
  for (const std::string& path : paths) {
    tried = search.try_wal(wal_source(path, place));
    if (!tried || (search.is_done() && search.beyond_gap == 0)) break;
  }
  return tried;
}

Outcome<Plan> plan_from_files(const Flags& flags, PlanSearch& search, const base::Clock& clock,
                              base::ProgressBar& progress) {
  const auto scratch = ScratchDirectory::in_tmpdir("undeleting", flags.list("from"));
  if (!scratch) return failed_offline(scratch.error());
  auto places = PastSources::open(flags.list("from"), flags, progress);
  if (!places) return failed_offline(places.error());
  if (auto chosen = places->choose_timeline(wanted_timeline(flags)); !chosen) return std::unexpected(chosen.error());
  auto tried = [&]() -> base::Result<> {
    ETCDPP_TRY(places->unpack_snapshots((*scratch)->path(), progress));
    for (const Round& round : rounds_for(*places, search.wish)) {
      ETCDPP_ASSIGN(const auto work,
                    base::TemporaryDirectory::create(base::posix_env(), (*scratch)->path() + "/round", ""));
      ETCDPP_ASSIGN(const auto sources,
                    sources_of(round, *places, search.wish, {base::posix_env(), clock, work.path(), progress}));
      ETCDPP_TRY(search.try_each(sources));
      if (search.is_done()) break;
    }
    return {};
  }();
  tried = try_remaining_wals(*places, search, tried, {base::posix_env(), clock, (*scratch)->path(), progress});
  return search.result(tried ? tried : base::Error(tried.error().code, places->about_objects(tried.error().details())));
}

void report(Session& session, inspect::database::Format format, const Plan& plan) {
  const bool dry_run = session.flags.boolean("dry-run");
  inspect::database::Output output(sink_of(session));
  inspect::database::Printer printer(output, format, true);
  print_steps(printer, plan, dry_run);
  output.flush();
  std::ostream& out = format == inspect::database::Format::kTable ? session.io.out : session.io.err;
  for (const std::string& line : summary_of(plan, dry_run)) out << line << '\n';
}

Outcome<> run_undelete(Session& session) {
  const auto wish = read_wish(session);
  if (!wish) return std::unexpected(wish.error());
  const auto format = record_format(session);
  if (!format) return std::unexpected(format.error());
  // Some calls are expected to fail, such as the question for the oldest revision.
  if (auto done = session.silence_warnings(); !done) return done;
  const auto client = session.client();
  if (!client) return std::unexpected(client.error());
  // Nobody should wait for the files if the cluster does not answer.
  if (const auto status = (*client)->status({}, session.short_call());
      !status && status.error().code == client::StatusCode::kDeadlineExceeded)
    return failed(status.error());

  const base::SystemClock clock;
  base::ProgressBar progress(clock, base::ProgressBar::standard_error());
  Target target(**client, session.short_call(), progress);
  PlanSearch search{*wish, target};
  auto plan = session.flags.list("from").empty()
                  ? search.result(search.try_each({cluster_source(**client, session.short_call(), progress)}))
                  : plan_from_files(session.flags, search, clock, progress);
  if (!plan) return std::unexpected(plan.error());
  const base::Result<> written = session.flags.boolean("dry-run") ? base::Result<>() : target.write(plan->steps, *wish);
  progress.clear();
  report(session, *format, *plan);
  if (!written)
    return fail(kError, client::description(written.error()) + "; the same command continues where this one has ended");
  if (const std::string shortfall = shortfall_of(*plan); !shortfall.empty()) return fail(kError, shortfall);
  return {};
}

}  // namespace
}  // namespace undelete

Command undelete_command() {
  using enum FlagKind;
  return {
      .name = "undelete",
      .group = "Key-value commands",
      .summary = "Restores deleted keys, or a deleted Kubernetes namespace",
      .arguments = "[<key>]",
      .details =
          "Restores deleted keys, or a deleted Kubernetes namespace. It does not prompt, and keeps existing keys.\n\n"
          "The values are those from before the deletion began, byte for byte, so Kubernetes objects keep their\n"
          "uids. With --prefix, the keys of the last deletion come back: those that were deleted one after another,\n"
          "while no key with the prefix was created. A namespace comes back with its objects, their volumes and their\n"
          "CustomResourceDefinitions.\n\n"
          "The cluster knows the deletions since its last compaction. For older ones, name snapshots, archives, data\n"
          "directories or a damaged database with --from. They are only read; working copies are made in TMPDIR.\n"
          "Without a backup, a data directory of etcdpp or etcd has the values that were written since its oldest WAL\n"
          "segment. Values that the files do not prove, such as those from before a gap in an archive or a WAL, are\n"
          "listed as uncertain, and need --include-uncertain.\n\n"
          "The exit code is 1 if no deletion is known, or if a key cannot come back.",
      .examples =
          "$ etcdppctl undelete /shop/bread\n"
          "$ etcdppctl undelete --prefix /shop/ --dry-run\n"
          "$ etcdppctl undelete --namespace shop\n"
          "$ etcdppctl undelete --namespace shop --from /backup/archive --from /var/lib/etcd",
      .flags = {{"prefix", 0, kBool, "false", "restore keys that begin with the key"},
                {"namespace", 'n', kText, "", "restore this Kubernetes namespace"},
                {"storage-prefix", 0, kText, "/registry", "--etcd-prefix of the Kubernetes API server"},
                {"from", 0, kList, "", "read these snapshots, archives, data directories or databases"},
                kIdentityFlag,
                kIncludeDeletedFlag,
                kStoreTimeoutFlag,
                kTimelineFlag,
                kLifeFlag,
                {"rev", 0, kInt, "0", "restore the keys that existed at this revision, as they were then"},
                {"all", 0, kBool, "false", "restore the keys of earlier deletions too"},
                {"overwrite", 0, kBool, "false", "also replace existing keys, and objects that are being deleted"},
                {"skip-lost-leases", 0, kBool, "false",
                 "leave out keys whose lease is gone, instead of making them permanent"},
                {"include-uncertain", 0, kBool, "false", "also restore values that the files do not prove"},
                {"dry-run", 0, kBool, "false", "show what would come back, and write nothing"}},
      .run = undelete::run_undelete,
      .children = {},
      .group_flags = {},
      .only_here = true};
}

}  // namespace etcdpp::ctl
