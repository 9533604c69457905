#include <optional>
#include <ostream>
#include <thread>
#include <tuple>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <etcdpp/inspect/database/hash_of_file.h>
#include <etcdpp/mvcc/errc.h>
#include <etcdpp/recovery/restore.h>

#include "archive_commands.h"
#include "probes/metric_sample.h"
#include "probes/metrics_page.h"
#include "session/session.h"
#include "stores/past_search.h"
#include "system/offline_failure.h"
#include "system/scratch_directory.h"

namespace etcdpp::ctl {
namespace {

constexpr auto kListAgainAfter = std::chrono::milliseconds(500);
constexpr auto kTimelineRequestTimeout = std::chrono::seconds(5);
/// A hash covers the history since the last compaction, so it is taken again if a compaction has just come.
constexpr int kMaxVerifications = 3;

/// The hash of a running cluster, and an entry at which it had that revision or a later one.
struct LiveState {
  etcdserverpb::HashKVResponse hash;
  std::uint64_t index = 0;
  std::string endpoint;
  client::TlsOptions tls;
};

base::Result<LiveState> ask_live_state(Session& session, const std::string& endpoint) {
  ETCDPP_ASSIGN(const auto client, session.client_of(endpoint));
  ETCDPP_ASSIGN(auto hash, client->hash_kv({}, session.short_call()));
  if (hash.hash_revision() == 0) hash.set_hash_revision(hash.header().revision());  // etcd 3.5 does not set it
  ETCDPP_ASSIGN(const auto status, client->status({}, session.short_call()));
  // The applied index is published an instant after the keys, but the commit index is never behind them.
  return LiveState{hash, std::max(status.raftindex(), status.raftappliedindex()), endpoint, client->options().tls};
}

Outcome<std::optional<LiveState>> live_state(Session& session) {
  if (session.flags.boolean("offline")) return std::nullopt;
  if (auto done = session.silence_warnings(); !done) return std::unexpected(done.error());
  const auto client = session.client_before_login();
  if (!client) return std::unexpected(client.error());
  std::string why;
  for (const std::string& endpoint : (*client)->options().endpoints) {
    const auto state = ask_live_state(session, endpoint);
    if (state) return *state;
    why = endpoint + ": " + client::description(state.error());
  }
  return fail(kError, "no member returned its hash (" + readable_message(why) +
                          "). A large database needs a longer --command-timeout, and --offline needs no cluster");
}

/// Asks the member for the ID of its timeline. etcd, older releases and members that do not archive report none.
std::optional<std::string> ask_timeline(const LiveState& live) {
  const FetchedPage metrics = fetch_metrics(live.endpoint, live.tls, kTimelineRequestTimeout);
  for (std::string_view rest = metrics.text; !rest.empty();)
    if (const MetricSample sample = take_sample(rest); sample.name == "etcdpp_archive_timeline_info")
      return sample.label("timeline");
  return std::nullopt;
}

/// Returns the cluster's timeline, or null. If the member reports none, this prefers a timeline whose end is consistent
/// with the member's state, and then the most recently written one. The comparison of hashes exposes a wrong choice.
archive::Catalog* timeline_of_cluster(PastSources& sources, const LiveState& live) {
  const std::optional<std::string> reported = ask_timeline(live);
  const wal::Moment state{0, live.index, live.hash.header().revision()};
  const auto rank = [&state](const archive::Catalog& catalog) {
    const wal::Moment& end = catalog.items.back().end;
    return std::tuple(archive::fit_together(state, end), end.wall_milliseconds);
  };
  archive::Catalog* best = nullptr;
  for (archive::Catalog& catalog : sources.reader.timelines()) {
    if (catalog.timeline.cluster_id != live.hash.header().cluster_id()) continue;
    if (reported ? archive::id_of(catalog.timeline) == *reported : best == nullptr || rank(catalog) >= rank(*best))
      best = &catalog;
  }
  return best;
}

/// Returns the reason why the archives cannot restore the cluster's state yet, or nothing if they can.
std::optional<std::string> lack_of_state(PastSources& sources, const LiveState& live) {
  const std::uint64_t cluster = live.hash.header().cluster_id();
  if (sources.timeline == nullptr) sources.timeline = timeline_of_cluster(sources, live);
  if (sources.timeline == nullptr)
    return fmt::format(
        "the archive lacks the current timeline of cluster {:x}; check --endpoints, and --wal-archive of the members",
        cluster);
  const archive::Coverage coverage = sources.timeline->coverage();
  const wal::Moment newest = *coverage.newest();
  if (newest.index < live.index)
    return fmt::format(
        "the archive is behind: it ends with entry {} (revision {}), and the cluster had entry {} "
        "(revision {}) before --wait began. Check the members' logs for upload errors",
        newest.index, newest.revision, live.index, live.hash.header().revision());
  if (coverage.windows().empty())
    return "the archive has no base snapshot yet. Use a longer --wait, or check the members' logs for upload errors";
  return std::nullopt;
}

/// Lists the archives until they have the state of the cluster.
Outcome<PastSources> archives_with(const Session& session, const std::optional<LiveState>& live,
                                   const base::Clock& clock, base::ProgressBar& progress) {
  const std::string& timeline = wanted_timeline(session.flags);
  for (const base::Instant deadline = clock.now() + session.flags.duration("wait");;) {
    auto sources = open_named_archives(session, live.has_value(), progress);
    if (!sources) return sources;
    if (auto chosen = live && timeline.empty() ? Outcome<>() : sources->choose_timeline(timeline); !chosen)
      return std::unexpected(chosen.error());
    if (!live) return sources;
    sources->older.clear();
    const auto lack = lack_of_state(*sources, *live);
    if (!lack) return sources;
    if (clock.now() >= deadline) return fail(kError, *lack);
    std::this_thread::sleep_for(kListAgainAfter);
  }
}

/// Makes a data directory as `restore` does, and hashes it.
base::Result<mvcc::KeyValueHash> hash_of_restored(PastSources& sources, const std::optional<LiveState>& live,
                                                  const std::string& scratch, const base::Clock& clock,
                                                  base::ProgressBar& progress) {
  const std::string url = "http://127.0.0.1:2380";
  recovery::RestoreOptions options{.env = base::posix_env(),
                                   .clock = clock,
                                   .snapshot = "",
                                   .member = {.name = "trial",
                                              .initial_cluster = "trial=" + url,
                                              .initial_cluster_token = "trial",
                                              .initial_advertise_peer_urls = url},
                                   .data_dir = scratch + "/trial.etcd",
                                   .wal_dir = ""};
  const PastWish wish = live ? PastWish{.state = {.index = live->index}} : PastWish{.latest = true};
  ETCDPP_TRY(find_past_state(sources, wish, options.rows, scratch, clock, progress));
  progress.begin("restoring", 0);
  ETCDPP_TRY(recovery::restore(options, [&progress](std::uint64_t done, std::uint64_t total) -> base::Result<> {
    progress.set(done, total);
    return {};
  }));
  return inspect::database::hash_of_file(options.env, options.data_dir, live ? live->hash.hash_revision() : 0,
                                         progress);
}

Outcome<> tell_verdict(Session& session, const PastSources& sources, const mvcc::KeyValueHash& restored,
                       const std::optional<LiveState>& live) {
  const std::string timeline =
      sources.timeline != nullptr ? archive::id_of(sources.timeline->timeline) : kTimelineOfFormat1;
  std::vector<std::string> problems, notes;
  if (live && (live->hash.hash() != restored.hash || live->hash.compact_revision() != restored.compact_revision))
    problems.push_back(fmt::format("The cluster has the hash {} at this revision, so the backup does not match it.",
                                   live->hash.hash()));
  for (const std::string& fault : sources.reader.faults()) problems.push_back(readable_message(fault));
  // An old gap cannot be mended, so it does not fail every later check.
  if (sources.timeline != nullptr)
    for (const archive::Gap& gap : sources.timeline->coverage().gaps())
      (session.flags.boolean("all") ? problems : notes).push_back("There is a gap: " + archive::describe(gap) + ".");

  if (std::string_view(session.printer->name()) == "json") {
    session.io.out << nlohmann::ordered_json{{"life", timeline},      {"revision", restored.revision},
                                             {"hash", restored.hash}, {"compared", live.has_value()},
                                             {"problems", problems},  {"notes", notes}}
                          .dump()
                   << '\n';
  } else {
    session.io.out << fmt::format("Restored revision {} of timeline {} as a test. Its hash is {}.\n", restored.revision,
                                  timeline, restored.hash);
    for (const auto* lines : {&notes, &problems})
      for (const std::string& line : *lines) session.io.out << line << '\n';
    if (problems.empty())
      session.io.out << (live ? "The running cluster has the same hash.\n" : "No cluster was compared with it.\n");
  }
  if (!problems.empty())
    return fail(kError,
                "the archive failed verification; save a snapshot now, then give the members a new --wal-archive");
  return {};
}

Outcome<> run_archive_verify(Session& session) {
  if (session.arguments().empty()) return fail(kBadArgs, "name an archive: the value of --wal-archive");
  const base::SystemClock clock;
  base::ProgressBar progress(clock, base::ProgressBar::standard_error());
  for (int round = 1;; ++round) {
    const auto live = live_state(session);
    if (!live) return std::unexpected(live.error());
    auto sources = archives_with(session, *live, clock, progress);
    if (!sources) return std::unexpected(sources.error());
    const auto scratch = ScratchDirectory::in_tmpdir("verifying");
    if (!scratch) return failed_offline(scratch.error());
    const auto restored = hash_of_restored(*sources, *live, (*scratch)->path(), clock, progress);
    const bool compacted = *live && (restored ? restored->compact_revision > (*live)->hash.compact_revision()
                                              : restored.error().code == mvcc::Errc::kCompacted);
    if (compacted && round < kMaxVerifications) continue;
    if (!restored) return failed_offline(restored.error());
    if (session.flags.boolean("all") && sources->timeline != nullptr)
      if (const auto read = sources->reader.check_all(*sources->timeline, (*scratch)->path()); !read)
        return failed_offline(read.error());
    progress.clear();
    return tell_verdict(session, *sources, *restored, *live);
  }
}

}  // namespace

Command archive_verify_command() {
  using enum FlagKind;
  return {.name = "verify",
          .group = nullptr,
          .summary = "Test-restores an archive, and compares its hash with that of the running cluster",
          .arguments = "<archive>...",
          .details =
              "Test-restores an archive, and compares its hash with that of the running cluster. It takes the\n"
              "hash first, and waits until the archive has that state. The working files need about three times\n"
              "the size of the database in TMPDIR. With authentication on, the command needs root.\n\n"
              "The exit code is 1 if the hashes differ, the archive stays behind, or an object cannot be used.",
          .examples =
              "$ etcdppctl archive verify s3://backups/etcd --identity backup.key\n"
              "$ etcdppctl archive verify /var/backups/etcd-archive --offline --all",
          .flags = {kIdentityFlag,
                    kIncludeDeletedFlag,
                    kStoreTimeoutFlag,
                    kTimelineFlag,
                    kLifeFlag,
                    {"all", 0, kBool, "false", "read every base snapshot and WAL chunk, and fail if there is a gap"},
                    {"offline", 0, kBool, "false", "restore the newest state without contacting a cluster"},
                    {"wait", 0, kOwnDuration, "30s", "how long to wait for the archive to catch up with the cluster"}},
          .run = run_archive_verify,
          .children = {},
          .group_flags = {},
          .only_here = true};
}

}  // namespace etcdpp::ctl
