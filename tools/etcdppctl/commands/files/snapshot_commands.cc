
#include <unistd.h>

#include <array>
#include <chrono>
#include <filesystem>
#include <optional>
#include <ostream>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/human_bytes.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/objects/store.h>
#include <etcdpp/recovery/restore.h>
#include <etcdpp/recovery/snapshot_file.h>

#include "file_commands.h"
#include "probes/snapshot_download.h"
#include "reports/restored_commands.h"
#include "restore_flags.h"
#include "session/etcdutl_log.h"
#include "session/missing_writes.h"
#include "session/session.h"
#include "stores/packed_save.h"
#include "stores/snapshot_place.h"
#include "stores/past_sources.h"
#include "stores/unpacked_snapshot.h"
#include "system/interruption.h"
#include "system/offline_failure.h"
#include "system/scratch_directory.h"
#include "text/go_text.h"
#include "text/zap_log.h"

namespace etcdpp::ctl {
namespace {

/// Under the name etcdutl, its words come first.
std::unexpected<Failure> failed_with_snapshot(const Session& session, const base::Error& error, const std::string& snapshot, const std::string& data_dir = "") {
  return fail(kError, readable_message((session.program == kFileProgram ? etcdutl_complaint(error, snapshot, data_dir) : "") + error.message()));
}

Outcome<std::string> one_file(Session& session) {
  if (session.arguments().size() == 1) return session.arguments().front();
  return fail(kBadArgs, std::string("snapshot ") + session.found.command().name + " requires exactly one argument, the name of the file");
}

base::Result<UnpackedSnapshot> unpack_into(const ScratchDirectory& scratch, const Session& session, const std::string& address, base::ProgressBar& bar) {
  ETCDPP_ASSIGN(const auto identities, packing::read_identities(session.flags.list("identity")));
  ETCDPP_ASSIGN(UnpackedSnapshot snapshot, unpack_snapshot(address, identities, store_options_of(session.flags), scratch.path(), bar));
  if (snapshot.address != address) session.io.err << "The newest snapshot is " << readable_message(snapshot.address) << ".\n";
  return snapshot;
}

// --- save ---------------------------------------------------------------------------------------------------------

/// As in etcdctl.
constexpr int kSaveFailed = kInterrupted;

/// As in etcdctl, there is no limit unless a flag asks for one.
client::CallOptions limits_of_save(const Session& session) {
  client::CallOptions how = session.flags.changed("command-timeout") ? session.short_call() : client::CallOptions{};
  const auto limit = [&session](const char* flag) { return std::chrono::ceil<std::chrono::milliseconds>(session.flags.duration(flag)); };
  if (limit("stall-timeout").count() > 0) {
    how.connect_timeout = limit("dial-timeout");
    how.stall_timeout = limit("stall-timeout");
  }
  return how;
}

std::unexpected<Failure> failed_to_save(const base::Error& error) {
  return client::is_status(error) ? fail(kSaveFailed, client::description(error)) : failed_offline(error, kSaveFailed);
}

void tell_saved(const Session& session, const std::string& path, const std::string& version) {
  session.io.out << "Snapshot saved at " << path << '\n';
  if (!version.empty()) session.io.out << "Server version " << version << '\n';
}

Outcome<> run_packed_save(Session& session, client::Client& client, const std::string& address) {
  const Flags& flags = session.flags;
  auto recipients = packing::read_recipients(flags.list("recipient"), flags.text("recipients-file"));
  if (!recipients) return failed_offline(recipients.error(), kBadArgs);
  // An empty variable in a script must not turn the encryption off.
  if (recipients->empty() && (flags.changed("recipient") || flags.changed("recipients-file"))) return fail(kBadArgs, "--recipient or --recipients-file is empty");
  if (flags.duration("delete-older-than").count() < 0) return fail(kBadArgs, "--delete-older-than cannot be negative");
  const PackedSave save{.address = address,
                        .recipients = *std::move(recipients),
                        .check = flags.boolean("check"),
                        .delete_older_than = flags.changed("delete-older-than") ? std::optional(flags.duration("delete-older-than")) : std::nullopt,
                        .on_saved = [&session](const std::string& object, const std::string& version) { tell_saved(session, object, version); },
                        .on_deleted = [&session](const std::string& object) { session.io.out << "Deleted " << object << '\n'; }};
  const base::SystemClock clock;
  base::ProgressBar bar(clock, base::ProgressBar::standard_error());
  if (const auto saved = save_packed(client, limits_of_save(session), save, bar); !saved) return failed_to_save(saved.error());
  return {};
}

Outcome<> run_save(Session& session) {
  const auto path = one_file(session);
  if (!path) return std::unexpected(path.error());
  const auto client = session.client();
  if (!client) return std::unexpected(client.error());
  if (const std::size_t endpoints = (*client)->options().endpoints.size(); endpoints != 1)
    return fail(kSaveFailed, "a snapshot comes from one member, but --endpoints names " + std::to_string(endpoints) + "; name the one to save");

  const bool packed = objects::is_in_bucket(*path) || session.flags.changed("recipient") || session.flags.changed("recipients-file");
  // The finished file takes the place of whatever has its name.
  std::error_code unknown;
  if (const auto there = std::filesystem::status(*path, unknown);
      std::filesystem::exists(there) && !std::filesystem::is_regular_file(there) && !(packed && path->ends_with('/')))
    return fail(kSaveFailed, readable_message(*path) + " is a directory, a device or a pipe; name a file for the snapshot");
  if (packed) return run_packed_save(session, **client, *path);
  // This refuses URLs such as gs://BUCKET/NAME.
  if (const auto place = open_snapshot_place(*path, {}); !place) return failed_to_save(place.error());
  if (session.flags.changed("check") || session.flags.changed("delete-older-than"))
    return fail(kBadArgs, "--check and --delete-older-than need a bucket or a recipient; `snapshot status` checks a plain file");

  const base::SystemClock clock;
  const base::Instant begin = clock.now();
  const std::string& endpoint = (*client)->options().endpoints.front();
  const auto log = [&session](std::string_view message, std::initializer_list<base::LogField> fields) {
    if (session.program == kClientProgram) ZapLogger(session.io.err).info(message, fields);
  };
  base::ProgressBar bar(clock, base::ProgressBar::standard_error());
  std::string part;
  Interruption interruption([&part] { ::unlink(part.c_str()); });
  interruption.defer();
  const auto version = download_snapshot(**client, *path, limits_of_save(session), bar,
                                         [&](const std::string& unfinished) {
                                           part = unfinished;
                                           interruption.resume();
                                           log("created temporary db file", {{"path", unfinished}});
                                           log("fetching snapshot", {{"endpoint", endpoint}});
                                         });
  if (!version) return failed_to_save(version.error());
  log("fetched snapshot", {{"endpoint", endpoint},
                           {"size", base::human_bytes(std::filesystem::file_size(*path, unknown))},
                           {"took", go_duration(clock.now() - begin)},
                           {"etcd-version", *version}});
  log("saved", {{"path", *path}});
  tell_saved(session, *path, *version);
  return {};
}

// --- status -------------------------------------------------------------------------------------------------------

recovery::Progress shown_in(base::ProgressBar& bar) {
  return [&bar](std::uint64_t done, std::uint64_t total) -> base::Result<> {
    bar.set(done, total);
    return {};
  };
}

/// As in etcdutl, a wrong hash is only a warning, unless `must_be_unchanged` is set.
base::Result<recovery::SnapshotFacts> read_facts(const Session& session, const std::string& path, bool must_be_unchanged, base::ProgressBar& bar) {
  ETCDPP_ASSIGN(const auto file, recovery::SnapshotFile::open(base::posix_env(), path));
  bar.begin("reading", file->database_size());
  ETCDPP_ASSIGN(recovery::SnapshotFacts facts, file->facts(shown_in(bar)));
  bar.clear();
  if (const auto hash = file->check_hash(); !hash) {
    if (must_be_unchanged) return hash.error();
    session.io.err << "Warning: " << readable_message(hash.error().message()) << '\n';
  }
  warn_of_missing_writes(session, path);
  return facts;
}

base::Result<recovery::SnapshotFacts> read_packed_facts(const Session& session, const std::string& address, base::ProgressBar& bar) {
  ETCDPP_ASSIGN(const auto scratch, ScratchDirectory::in_tmpdir("status"));
  ETCDPP_ASSIGN(const UnpackedSnapshot snapshot, unpack_into(*scratch, session, address, bar));
  auto facts = read_facts(session, snapshot.path, true, bar);
  if (!facts) return snapshot.about_object(facts.error());
  return facts;
}

Outcome<> run_status(Session& session) {
  const auto path = one_file(session);
  if (!path) return std::unexpected(path.error());
  if (!session.printer) return fail(kBadFeature, "unsupported output format");
  const base::SystemClock clock;
  base::ProgressBar bar(clock, base::ProgressBar::standard_error());
  const bool packed = needs_unpacking(*path);
  const auto facts = packed ? read_packed_facts(session, *path, bar) : read_facts(session, *path, false, bar);
  if (!facts) return packed ? failed_offline(facts.error()) : failed_with_snapshot(session, facts.error(), *path);
  return session.printer->snapshot(*facts);
}

// --- restore ------------------------------------------------------------------------------------------------------

/// A dry run builds the same directory in a scratch directory, so that it changes nothing where the result would be.
base::Result<recovery::Restored> try_restore_in(const std::string& directory, const recovery::RestoreOptions& options, base::ProgressBar& bar) {
  recovery::RestoreOptions trial = options;
  trial.data_dir = directory;
  trial.wal_dir.clear();
  ETCDPP_ASSIGN(recovery::Restored restored, recovery::restore(trial, shown_in(bar)));
  restored.data_dir = options.data_dir;
  return restored;
}

base::Result<recovery::Restored> try_restore(Session& session, const recovery::RestoreOptions& options, base::ProgressBar& bar) {
  ETCDPP_TRY(recovery::check_restore(options));
  ETCDPP_ASSIGN(const auto scratch, ScratchDirectory::create({.result = options.data_dir, .name = "trying", .inputs = {options.snapshot}, .dry_run = true}));
  session.io.err << scratch->warning();
  return try_restore_in(scratch->path(), options, bar);
}

/// The plain copy is on the disk of the data directory. Afterwards, `options.snapshot` is the address of the object.
base::Result<recovery::Restored> restore_packed(Session& session, recovery::RestoreOptions& options, base::ProgressBar& bar) {
  const std::string name = "unpacking";
  recovery::RestoreOptions plain = options;
  plain.scratch = options.data_dir + "/" + name;
  // Nobody should wait for what must fail.
  ETCDPP_TRY(recovery::check_restore(plain));
  ETCDPP_ASSIGN(const auto scratch, ScratchDirectory::create({.result = options.data_dir, .name = name, .inputs = {options.snapshot}, .dry_run = options.dry_run}));
  session.io.err << scratch->warning();
  ETCDPP_ASSIGN(const UnpackedSnapshot snapshot, unpack_into(*scratch, session, options.snapshot, bar));
  options.snapshot = snapshot.address;
  plain.snapshot = snapshot.path;
  plain.scratch = scratch->outer_path();
  bar.begin("restoring", 0);
  base::Result<recovery::Restored> restored;
  if (options.dry_run) restored = try_restore_in(scratch->path() + "/trial", plain, bar);
  else
    ETCDPP_TRY(scratch->without_interruption([&]() -> base::Result<> {
      restored = recovery::restore(plain, shown_in(bar));
      return {};
    }));
  if (!restored) return snapshot.about_object(restored.error());
  return restored;
}

base::Result<recovery::Restored> really_restore(const recovery::RestoreOptions& options, base::ProgressBar& bar) {
  const Interruption interruption;
  return recovery::restore(options, [&](std::uint64_t done, std::uint64_t total) -> base::Result<> {
    bar.set(done, total);
    if (interruption.happened()) return base::Error(std::make_error_code(std::errc::interrupted), "nothing was restored");
    return {};
  });
}

Outcome<> run_restore(Session& session) {
  const auto path = one_file(session);
  if (!path) return std::unexpected(path.error());
  const base::SystemClock clock;
  auto options = read_restore_flags(session, clock);
  if (!options) return std::unexpected(options.error());
  options->snapshot = *path;
  options->skip_hash_check = session.flags.boolean("skip-hash-check");
  options->dry_run = session.flags.boolean("dry-run");
  const bool as_etcdutl = session.program == kFileProgram;
  if (as_etcdutl && !options->wal_dir.empty() && options->env.exists(options->wal_dir))
    return fail(kError, "wal-dir " + go_quote(options->wal_dir) + " exists; name a new directory. `etcdppctl snapshot restore` also accepts an empty one");
  if (as_etcdutl && !options->dry_run) log_restoring(session.io.err, *options);
  base::ProgressBar bar(clock, base::ProgressBar::standard_error());
  bar.begin("restoring", 0);
  const bool packed = needs_unpacking(*path);
  const auto restored = packed ? restore_packed(session, *options, bar) : options->dry_run ? try_restore(session, *options, bar) : really_restore(*options, bar);
  bar.clear();
  if (!restored) return packed ? failed_offline(restored.error()) : failed_with_snapshot(session, restored.error(), *path, options->data_dir);
  if (as_etcdutl && !options->dry_run) log_restored(session.io.err, *options, *restored);
  base::ShellCommand same_state(session.program);
  same_state.word("snapshot").word("restore").path(options->snapshot);
  for (const std::string& file : session.flags.list("identity")) same_state.flag("--identity", file);
  if (session.flags.boolean("include-deleted")) same_state.word("--include-deleted");
  if (options->skip_hash_check) same_state.word("--skip-hash-check");
  if (!warn_of_missing_writes(session, *path) && options->skip_hash_check && !as_etcdutl)
    session.io.err << "If this file is a copy of a member's database, it lacks the last writes, which only its log had.\n";
  session.io.err << restored_text(*options, *restored, commands_after_restore(*options, *restored, same_state));
  return {};
}

std::vector<FlagSpec> snapshot_restore_flags() {
  using enum FlagKind;
  std::vector<FlagSpec> flags = restore_flags();
  flags.insert(flags.end(), {kTimeoutFlag,
                             kIdentityFlag,
                             kIncludeDeletedFlag,
                             kStoreTimeoutFlag,
                             {"skip-hash-check", 0, kBool, "false", "accept a snapshot without a hash or with a wrong one, such as a copy of a member's database"},
                             {"dry-run", 0, kBool, "false", "do the same work, but leave no directory behind"},
                             {"initial-memory-map-size", 0, kInt, "10737418240", "accepted for scripts written for etcdutl, and not needed"}});
  return flags;
}

}  // namespace

Command snapshot_commands() {
  return {
      .name = "snapshot",
      .group = "Cluster maintenance commands",
      .summary = "Saves a member's data in a file, checks such a file, and restores it",
      .flags = {},
      .run = {},
      .children = {{.name = "save",
                    .group = nullptr,
                    .summary = "Saves a snapshot of one member in a file",
                    .arguments = "<file>",
                    .details = "Saves a snapshot of one member in a file.\n\n"
                               "As etcdctl does, it waits for the member for ever. --command-timeout limits the whole command, if it is given.\n"
                               "--stall-timeout lets a snapshot take any time while data arrive. The member must then accept a connection within\n"
                               "--dial-timeout. It reads its database once before it sends, so the first data may take five times as long.\n\n"
                               "<file> may be s3://BUCKET/NAME. There, or with a recipient, the snapshot is compressed with zstd. If the address then\n"
                               "ends with /, the snapshot gets a name with its time; `status` and `restore` take the newest of these in a bucket.",
                    .examples = "$ etcdppctl snapshot save backup.db\n$ etcdppctl --endpoints 10.0.0.1:2379 snapshot save backup.db\n"
                                "$ etcdppctl snapshot save s3://backups/etcd/ --recipients-file backup.pub",
                    .flags = {{"stall-timeout", 0, FlagKind::kOwnDuration, "0s", "fail if the member sends nothing for this long (0 means never)"},
                              {"recipient", 0, FlagKind::kList, "", "encrypt the snapshot for this public key of age (age1...)"},
                              {"recipients-file", 0, FlagKind::kText, "", "encrypt the snapshot for the public keys in this file"},
                              {"check", 0, FlagKind::kBool, "false", "check all pages before a compressed snapshot gets its name; needs room for a plain copy in TMPDIR"},
                              {"delete-older-than", 0, FlagKind::kOwnDuration, "0s", "afterwards, delete older snapshots that were saved at this address, which ends with /"}},
                    .run = run_save,
                    .children = {},
                    .group_flags = {}},
                   {.name = "status",
                    .group = nullptr,
                    .summary = "Checks a saved snapshot, and shows its hash, revision, keys, size and version",
                    .arguments = "<file>",
                    .examples = "$ etcdppctl snapshot status backup.db\n$ etcdppctl snapshot status backup.db -w json",
                    .flags = {kTimeoutFlag, kIdentityFlag, kIncludeDeletedFlag, kStoreTimeoutFlag},
                    .run = run_status,
                    .children = {},
                    .group_flags = {},
                    .uses_cluster = false,
                    .only_here = true},
                   {.name = "restore",
                    .group = nullptr,
                    .summary = "Creates the data directory of a new member from a saved snapshot",
                    .arguments = "<file>",
                    .details = "Creates the data directory of a new member from a saved snapshot. Nothing is overwritten.\n\n"
                               "The member begins a new cluster with the keys, revisions, leases and users of the snapshot. For a cluster of\n"
                               "several members, it prints the command for each other member, which checks that the member gets the same state.",
                    .examples = "$ etcdppctl snapshot restore backup.db --data-dir /var/lib/etcd/restored\n"
                                "$ etcdppctl snapshot restore backup.db --bump-revision 1000000 --mark-compacted",
                    .flags = snapshot_restore_flags(),
                    .run = run_restore,
                    .children = {},
                    .group_flags = {},
                    .uses_cluster = false,
                    .only_here = true}},
      .group_flags = {}};
}

}  // namespace etcdpp::ctl
