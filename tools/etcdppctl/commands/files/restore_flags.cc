#include "restore_flags.h"

#include <limits>

#include "cli/command.h"
#include "session/session.h"
#include "text/go_text.h"

namespace etcdpp::ctl {

std::vector<FlagSpec> restore_flags() {
  using enum FlagKind;
  return {
      {"data-dir", 0, kText, "", "directory to create or, if it is empty, to fill (default <name>.etcd)"},
      {"wal-dir", 0, kText, "", "directory to create for the WAL (default <data-dir>/member/wal)"},
      {"name", 0, kText, "default", "name of this member"},
      {"initial-cluster", 0, kText, "default=http://localhost:2380", "names and peer URLs of all members of the new cluster"},
      {"initial-cluster-token", 0, kText, "etcd-cluster", "text that keeps the ids of this cluster apart from those of others"},
      {"initial-advertise-peer-urls", 0, kText, "http://localhost:2380", "peer URLs of this member"},
      {"format", 0, kText, "etcdpp", "whose server will start from the directory: etcdpp or etcd"},
      {"bump-revision", 0, kInt, "0", "continue this many revisions above the restored one; needs --mark-compacted"},
      {"mark-compacted", 0, kBool, "false", "mark everything below the new revision as compacted; needs --bump-revision"},
      {"expect-hash", 0, kInt, "0", "refuse any other state than this one, which the restore of the first member has printed"},
  };
}

Outcome<> check_report_format(const Session& session) {
  if (!session.printer) return fail(kBadFeature, "unsupported output format");
  if (const std::string_view output = session.printer->name(); output != "simple" && output != "table" && output != "json")
    return fail(kBadFeature, std::string(output) + " not supported as output format");
  return {};
}

Outcome<recovery::RestoreOptions> read_restore_flags(const Session& session, const base::Clock& clock) {
  const Flags& flags = session.flags;
  const std::string& format = flags.text("format");
  if (format != "etcdpp" && format != "etcd") return fail(kBadArgs, "--format is etcdpp or etcd, not " + go_quote(format));
  const std::int64_t bump = flags.integer("bump-revision");
  if (bump < 0) return fail(kError, "--bump-revision cannot be negative\n" + usage_text(session.program, session.found));
  if ((bump != 0) != flags.boolean("mark-compacted"))
    return fail(kBadArgs, std::string(session.program == kFileProgram ? "--mark-compacted required if --revision-bump > 0: " : "") +
                              (bump != 0 ? "--mark-compacted is required with --bump-revision" : "--bump-revision is required with --mark-compacted"));
  const std::int64_t hash = flags.integer("expect-hash");
  if (hash < 0 || hash > std::numeric_limits<std::uint32_t>::max()) return fail(kBadArgs, "--expect-hash is a number that a restore has printed, from 0 to 4294967295");
  return recovery::RestoreOptions{
      .env = base::posix_env(),
      .clock = clock,
      .snapshot = "",
      .member = {.name = flags.text("name"),
                 .initial_cluster = flags.text("initial-cluster"),
                 .initial_cluster_token = flags.text("initial-cluster-token"),
                 .initial_advertise_peer_urls = flags.text("initial-advertise-peer-urls")},
      .resolve = config::address_of,
      .data_dir = flags.text("data-dir").empty() ? flags.text("name") + ".etcd" : flags.text("data-dir"),
      .wal_dir = flags.text("wal-dir"),
      .format = format == "etcd" ? recovery::Format::kEtcd : recovery::Format::kEtcdpp,
      .bump_revision = static_cast<std::uint64_t>(bump),
      .expected_state_hash = flags.changed("expect-hash") ? std::optional(static_cast<std::uint32_t>(hash)) : std::nullopt,
  };
}

}  // namespace etcdpp::ctl
