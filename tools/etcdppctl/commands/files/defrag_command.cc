#include <chrono>
#include <ostream>

#include <etcdpp/backend/database_file.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/data_paths.h>
#include <etcdpp/base/human_bytes.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/recovery/offline_defragment.h>

#include "file_commands.h"
#include "session/etcdutl_log.h"
#include "session/session.h"
#include "system/file_owner.h"
#include "system/offline_failure.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

/// Defragments the database of a member that does not run.
Outcome<> run_offline(Session& session) {
  const std::string& data_dir = session.flags.text("data-dir");
  if (data_dir.empty()) return fail(kError, "required flag(s) \"data-dir\" not set\n" + usage_text(session.program, session.found));
  const std::string own = backend::database_path(data_dir), database = base::posix_env().exists(own) ? own : base::DataPaths(data_dir).etcd_database();
  const bool as_etcdutl = session.program == kFileProgram;
  if (as_etcdutl && !base::posix_env().exists(database))
    return fail(kError, readable_message("Failed to defragment etcd data[" + data_dir + "] (stat " + database + ": no such file or directory)"));
  if (as_etcdutl) log_defragmenting(session.io.err, database);
  const base::SystemClock clock;
  base::ProgressBar bar(clock, base::ProgressBar::standard_error());
  bar.begin("copying", 0);
  const auto done = recovery::offline_defragment(base::posix_env(), clock, data_dir, [&](std::uint64_t copied, std::uint64_t total) -> base::Result<> {
    bar.set(copied, total);
    return {};
  });
  bar.clear();
  if (!done) return fail(kError, "Failed to defragment etcd data[" + base::printable(data_dir) + "] (" + base::printable(done.error().message()) + ")");
  if (const auto given = give_data_directory_to_owner(data_dir); !given) return fail(kError, base::printable(given.error().message()));
  if (as_etcdutl) log_defragmented(session.io.err, database, *done);
  session.io.err << "Defragmented " << base::printable(data_dir) << ": " << base::human_bytes(done->allocated_before) << " before, "
                 << base::human_bytes(done->allocated_after) << " now.\n";
  return {};
}

/// Defragments one member after the other, so that the others can serve meanwhile.
Outcome<> run_defrag(Session& session) {
  if (session.flags.changed("data-dir")) return run_offline(session);
  auto endpoints = session.asked_endpoints();
  if (!endpoints) return std::unexpected(endpoints.error());
  bool all_done = true;
  for (const auto& endpoint : *endpoints) {
    const auto client = session.client_of(endpoint);
    const auto started = std::chrono::steady_clock::now();
    const auto done = client ? (*client)->defragment({}, session.short_call()) : client.error();
    const std::string took = go_duration(std::chrono::steady_clock::now() - started);
    if (done) {
      session.io.out << "Finished defragmenting etcd member[" << endpoint << "]. took " << took << "\n";
      continue;
    }
    if (auto accepted = check_password(done.error()); !accepted) return accepted;
    all_done = false;
    session.io.err << "Failed to defragment etcd member[" << endpoint << "]. took " << took << ". ("
                   << client::description(done.error()) << ")\n";
  }
  if (!all_done) return fail(kError, "");
  return {};
}

constexpr FlagSpec kDataDir{"data-dir", 0, FlagKind::kText, "", "defragment the database in this data directory, whose member must not run"};

}  // namespace

Command defrag_command() {
  return {.name = "defrag",
          .group = "Cluster maintenance commands",
          .summary = "Returns the space of deleted data to the file system, one member after the other",
          .examples = "$ etcdppctl defrag\n$ etcdppctl defrag --cluster --command-timeout 10m\n$ etcdppctl defrag --data-dir default.etcd",
          .flags = {{"cluster", 0, FlagKind::kBool, "false", "ask the endpoints that the members advertise"}, kDataDir},
          .run = run_defrag,
          .children = {},
          .group_flags = {}};
}

Command offline_defrag_command() {
  return {.name = "defrag",
          .group = "Cluster maintenance commands",
          .summary = "Returns the space of deleted data to the file system, for a member that does not run",
          .examples = "$ etcdutl defrag --data-dir default.etcd",
          .flags = {kDataDir},
          .run = run_offline,
          .children = {},
          .group_flags = {},
          .uses_cluster = false};
}

}  // namespace etcdpp::ctl
