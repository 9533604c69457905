#include <etcdpp/base/clock.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/inspect/database/hash_of_file.h>
#include <etcdpp/mvcc/errc.h>

#include "file_commands.h"
#include "session/missing_writes.h"
#include "session/session.h"

namespace etcdpp::ctl {
namespace {

Outcome<> run_hash_kv(Session& session) {
  const auto& arguments = session.arguments();
  if (arguments.size() != 1) return fail(kError, "accepts 1 arg(s), received " + std::to_string(arguments.size()) + "\n" + usage_text(session.program, session.found));
  if (!session.printer) return fail(kBadFeature, "unsupported output format");
  const base::SystemClock clock;
  base::ProgressBar bar(clock, base::ProgressBar::standard_error());
  const auto hash = inspect::database::hash_of_file(base::posix_env(), arguments.front(), session.flags.integer("rev"), bar);
  bar.clear();
  // Later writes do not change the hash of a revision that the file has.
  if (hash ? session.flags.integer("rev") <= 0 : hash.error().code == mvcc::Errc::kFutureRevision) warn_of_missing_writes(session, arguments.front());
  if (hash) return session.printer->file_hash(*hash);
  const base::Error& error = hash.error();
  // For these two, only etcdutl's own words.
  const bool known = error.code == mvcc::Errc::kCompacted || error.code == mvcc::Errc::kFutureRevision;
  return fail(kError, known ? error.code.message() : base::printable(error.message()));
}

}  // namespace

Command hash_kv_command() {
  return {.name = "hashkv",
          .group = "Cluster maintenance commands",
          .summary = "Shows the hash of the keys in a file, which is that of `endpoint hashkv` at the same revision",
          .arguments = "<file>",
          .details = "Shows the hash of the keys in a file, its revision, and the revision of the last compaction. The hash is that of\n"
                     "`endpoint hashkv` at the same revision. The file is a saved snapshot, a database, or a data directory of etcdpp or etcd.",
          .examples = "$ etcdppctl hashkv backup.db\n$ etcdppctl hashkv --rev 120 default.etcd -w json",
          .flags = {{"rev", 0, FlagKind::kInt, "0", "hash up to this revision (0 means the newest)"}, kTimeoutFlag},
          .run = run_hash_kv,
          .children = {},
          .group_flags = {},
          .uses_cluster = false,
          .only_here = true};
}

}  // namespace etcdpp::ctl
