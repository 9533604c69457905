#include <algorithm>
#include <ostream>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <etcdpp/base/human_bytes.h>
#include <etcdpp/base/rfc3339.h>

#include "archive_commands.h"
#include "file_commands.h"
#include "restore_flags.h"
#include "session/session.h"
#include "system/offline_failure.h"
#include "text/counted.h"

namespace etcdpp::ctl {
namespace {

std::uint64_t stored_bytes_of(const archive::Catalog& catalog) {
  std::uint64_t bytes = 0;
  for (const archive::Item& item : catalog.items) bytes += item.stored_bytes;
  return bytes;
}

nlohmann::ordered_json timeline_json(const archive::Catalog& catalog) {
  const archive::Coverage coverage = catalog.coverage();
  auto reachable = nlohmann::ordered_json::array(), gaps = reachable;
  for (const auto& [first, last] : coverage.windows())
    reachable.push_back({{"first", first.revision},
                         {"last", last.revision},
                         {"firstTime", base::rfc3339(first.wall_milliseconds)},
                         {"lastTime", base::rfc3339(last.wall_milliseconds)},
                         {"firstIndex", first.index},
                         {"lastIndex", last.index}});
  for (const archive::Gap& gap : coverage.gaps())
    gaps.push_back({{"firstIndex", gap.first_entry}, {"lastIndex", gap.last_entry}});
  return {{"life", archive::id_of(catalog.timeline)},
          {"cluster", base::hex(catalog.timeline.cluster_id)},
          {"began", base::rfc3339(catalog.timeline.began_milliseconds)},
          {"objects", catalog.items.size()},
          {"bytes", stored_bytes_of(catalog)},
          {"reachable", reachable},
          {"gaps", gaps}};
}

std::string timeline_text(const archive::Catalog& catalog) {
  std::string text =
      fmt::format("Timeline {} of cluster {:x} began at {}, and has {} of {}.\n", archive::id_of(catalog.timeline),
                  catalog.timeline.cluster_id, base::rfc3339(catalog.timeline.began_milliseconds),
                  counted(catalog.items.size(), "object"), base::human_bytes(stored_bytes_of(catalog)));
  const archive::Coverage coverage = catalog.coverage();
  const std::vector<archive::RecoveryWindow> windows = coverage.windows();
  const std::vector<archive::Gap> gaps = coverage.gaps();
  for (std::size_t i = 0; i < std::max(windows.size(), gaps.size()); ++i) {
    if (i < windows.size()) text += "  reachable: " + archive::describe(windows[i]) + "\n";
    if (i < gaps.size()) text += "  gap: " + archive::describe(gaps[i]) + "\n";
  }
  return text;
}

Outcome<> run_archive_list(Session& session) {
  const base::SystemClock clock;
  base::ProgressBar progress(clock, base::ProgressBar::standard_error());
  auto sources = open_named_archives(session, false, progress);
  if (!sources) return std::unexpected(sources.error());
  const std::string& wanted = wanted_timeline(session.flags);
  if (auto chosen = wanted.empty() ? Outcome<>() : sources->choose_timeline(wanted); !chosen) return chosen;
  auto timelines = nlohmann::ordered_json::array();
  std::string text;
  for (const std::string& place : sources->older)
    text += "The archive also has files from earlier releases. To see what they can restore, run:\n  " +
            base::ShellCommand(session.program)
                .word("restore")
                .path(place)
                .flag("--timeline", kTimelineOfFormat1)
                .word("--dry-run")
                .text() +
            "\n";
  for (const archive::Catalog& catalog : sources->reader.timelines()) {
    if (!wanted.empty() && &catalog != sources->timeline) continue;
    timelines.push_back(timeline_json(catalog));
    text += timeline_text(catalog);
  }
  if (std::string_view(session.printer->name()) == "json")
    text = nlohmann::ordered_json{{"lives", timelines}, {"hasFormat1", !sources->older.empty()}}.dump() + "\n";
  session.io.out << text;
  return {};
}

}  // namespace

Outcome<PastSources> open_named_archives(const Session& session, bool may_be_empty, base::ProgressBar& progress) {
  if (session.arguments().empty()) return fail(kBadArgs, "name an archive: the value of --wal-archive");
  if (auto known = check_report_format(session); !known) return std::unexpected(known.error());
  auto sources = PastSources::open(session.arguments(), session.flags, progress);
  if (!sources) return failed_offline(sources.error());
  if (may_be_empty) sources->files.clear();
  if (!sources->files.empty())
    return fail(kError, readable_message(sources->files.front()) +
                            " has no archive; pass the value of --wal-archive, and check the member's log for errors");
  return *std::move(sources);
}

Command archive_commands() {
  return {.name = "archive",
          .group = "Cluster maintenance commands",
          .summary = "Lists and verifies what members have archived with --wal-archive",
          .flags = {},
          .run = {},
          .children = {{.name = "list",
                        .group = nullptr,
                        .summary = "Lists the timelines in an archive, with their restorable times and gaps",
                        .arguments = "<archive>...",
                        .details = "Lists the timelines in an archive, with their restorable times and gaps. It reads\n"
                                   "only the names of the objects, and needs neither a key nor a cluster.",
                        .examples = "$ etcdppctl archive list s3://backups/etcd\n"
                                    "$ etcdppctl archive list /var/backups/etcd-archive -w json",
                        .flags = {kIdentityFlag, kIncludeDeletedFlag, kStoreTimeoutFlag, kTimelineFlag, kLifeFlag},
                        .run = run_archive_list,
                        .children = {},
                        .group_flags = {},
                        .uses_cluster = false,
                        .only_here = true},
                       archive_verify_command()},
          .group_flags = {},
          .only_here = true};
}

}  // namespace etcdpp::ctl
