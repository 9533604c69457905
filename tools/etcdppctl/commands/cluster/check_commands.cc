#include <array>
#include <ostream>

#include <fmt/format.h>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/progress_bar.h>

#include "cli/kv_requests.h"
#include "cluster_commands.h"
#include "probes/metrics_page.h"
#include "probes/put_load.h"
#include "probes/scraped_metrics.h"
#include "session/printed_command.h"
#include "session/session.h"
#include "system/interruption.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

namespace pb = etcdserverpb;

constexpr std::chrono::seconds kLongestStep{30};

/// A value of --load, by its long and its short name.
struct Size {
  const char* name;
  const char* short_name;
  unsigned clients;
  unsigned puts_per_second;  // check perf
  unsigned keys;             // check datascale
};
constexpr std::array kSizes{Size{"small", "s", 50, 150, 10'000}, Size{"medium", "m", 200, 1'000, 100'000}, Size{"large", "l", 500, 8'000, 1'000'000},
                            Size{"xLarge", "xl", 1000, 15'000, 3'000'000}};

Outcome<Size> chosen_size(const Flags& flags) {
  const std::string& load = flags.text("load");
  for (const Size& size : kSizes)
    if (load == size.name || load == size.short_name) return size;
  return fail(kBadFeature, "unknown load option " + load);
}

std::string seconds_text(double seconds) { return fmt::format("{:f}s", seconds); }

/// The keys of a check are removed after it, so there must be no others below its prefix.
Outcome<> must_be_empty(const Session& session, client::Client& client, const std::string& prefix) {
  pb::RangeRequest request;
  request.set_key(prefix.empty() ? std::string(1, '\0') : prefix);
  request.set_range_end(prefix_end(prefix));
  request.set_limit(1);
  const auto found = client.range(request, {.timeout = kLongestStep});
  if (!found) return failed(found.error());
  if (found->kvs().empty()) return {};
  return fail(kInvalidInput, "prefix " + go_quote(prefix) + " has keys. Delete with `" + printed_command(session).word("del").word("--prefix").word("--").word(prefix).text() + "` first");
}

/// Removes the keys, and compacts and defragments if the flags say so.
Outcome<> clean_up(Session& session, client::Client& client, const std::string& prefix) {
  std::ostream& out = session.io.out;
  pb::DeleteRangeRequest keys;
  keys.set_key(prefix.empty() ? std::string(1, '\0') : prefix);
  keys.set_range_end(prefix_end(prefix));
  const auto deleted = client.delete_range(keys, {.timeout = kLongestStep});
  if (!deleted) return fail(kError, "Cleanup failed during key deletion: " + client::description(deleted.error()));
  if (session.flags.boolean("auto-compact")) {
    const std::int64_t revision = deleted->header().revision();
    out << "Compacting with revision " << revision << std::endl;
    pb::CompactionRequest request;
    request.set_revision(revision);
    request.set_physical(true);
    if (const auto done = client.compact(request, {.timeout = kLongestStep}); !done) return failed(done.error());
    out << "Compacted with revision " << revision << '\n';
  }
  if (!session.flags.boolean("auto-defrag")) return {};
  for (const std::string& endpoint : client.options().endpoints) {
    out << "Defragmenting " << go_quote(endpoint) << std::endl;
    const auto member = session.client_of(endpoint);
    const auto done = member ? (*member)->defragment({}, {.timeout = kLongestStep}) : member.error();
    if (!done) return failed(done.error());
    out << "Defragmented " << go_quote(endpoint) << '\n';
  }
  return {};
}

/// Runs the load with a progress bar. A signal ends it early, and the command still cleans up.
Outcome<PutLoadResult> run_load(client::Client& client, const PutLoad& load, const Interruption& interruption) {
  const base::SystemClock clock;
  base::ProgressBar bar(clock, base::ProgressBar::standard_error());
  const std::uint64_t bytes = load.prefix.size() + load.key_size + load.value_size;
  const std::uint64_t puts = load.puts ? load.puts : static_cast<std::uint64_t>(load.duration.count()) * load.puts_per_second;
  bar.begin("writing", puts * bytes);
  return run_puts(client.options(), load, [&](std::uint64_t done) {
    bar.set(std::min(done, puts) * bytes, puts * bytes);
    return !interruption.happened();
  });
}

/// Returns whether there were no errors.
bool print_errors(std::ostream& out, const PutLoadResult& result) {
  if (result.errors.empty()) return true;
  out << "FAIL: too many errors\n";
  for (const auto& [error, times] : result.errors) out << "FAIL: ERROR(" << error << ") -> " << times << '\n';
  return false;
}

Outcome<> run_perf(Session& session) {
  const auto size = chosen_size(session.flags);
  if (!size) return std::unexpected(size.error());
  const auto client = session.client();
  if (!client) return std::unexpected(client.error());
  const std::string& prefix = session.flags.text("prefix");
  if (auto empty = must_be_empty(session, **client, prefix); !empty) return empty;

  const Interruption interruption;
  const auto result = run_load(**client,
                               {.prefix = prefix,
                                .key_size = 256,
                                .value_size = 1024,
                                .clients = size->clients,
                                .duration = std::chrono::seconds(60),
                                .puts_per_second = size->puts_per_second},
                               interruption);
  if (!result) return std::unexpected(result.error());
  const auto clean = clean_up(session, **client, prefix);

  std::ostream& out = session.io.out;
  if (!clean) out << "FAIL: " << clean.error().message << '\n';
  bool good = print_errors(out, *result) && clean;
  const auto judge = [&](bool passed, const std::string& pass, const std::string& otherwise) {
    out << (passed ? "PASS: " + pass : otherwise) << '\n';
    good = good && passed;
  };
  const double rate = result->puts_per_second();
  const std::string writes = std::to_string(static_cast<std::uint64_t>(rate) + 1) + " writes/s";
  judge(rate > 0.9 * size->puts_per_second, "Throughput is " + writes, "FAIL: Throughput too low: " + writes);
  judge(result->slowest <= 0.5, "Slowest request took " + seconds_text(result->slowest), "Slowest request took too long: " + seconds_text(result->slowest));
  judge(result->deviation <= 0.1, "Stddev is " + seconds_text(result->deviation), "Stddev too high: " + seconds_text(result->deviation));
  out << (good ? "PASS\n" : "FAIL\n");
  return good ? Outcome<>{} : fail(kError, "");
}

/// Says on standard output why the memory is unknown, as etcdctl does.
Outcome<double> memory_of(Session& session, const std::string& endpoint, const char* when) {
  const FetchedPage page = fetch_metrics(endpoint, session.tls(), std::chrono::seconds(30));
  const bool is_whole = page.obstacle == Obstacle::kNone;
  if (const std::int64_t bytes = parse_member_metrics(page.text).process_resident_bytes; is_whole && bytes > 0) return static_cast<double>(bytes);
  session.io.out << "fetch error: " << (is_whole ? "the page has no process_resident_memory_bytes" : page.error) << "\nFAIL: Could not read process_resident_memory_bytes " << when << " the put operations.\n";
  return fail(kError, "");
}

Outcome<> run_datascale(Session& session) {
  constexpr std::size_t kPairBytes = 1024;
  const auto size = chosen_size(session.flags);
  if (!size) return std::unexpected(size.error());
  const auto client = session.client();
  if (!client) return std::unexpected(client.error());
  const std::string& prefix = session.flags.text("prefix");
  if (auto empty = must_be_empty(session, **client, prefix); !empty) return empty;

  const std::string& endpoint = (*client)->options().endpoints.front();
  const auto before = memory_of(session, endpoint, "before");
  if (!before) return std::unexpected(before.error());
  std::ostream& out = session.io.out;
  out << "Start data scale check for work load [" << size->keys << " key-value pairs, " << kPairBytes << " bytes per key-value, " << size->clients
      << " concurrent clients]." << std::endl;
  const Interruption interruption;
  const PutLoad load{.prefix = prefix, .key_size = kPairBytes / 2, .value_size = kPairBytes / 2, .clients = size->clients, .puts = size->keys};
  const auto result = run_load(**client, load, interruption);
  if (!result) return std::unexpected(result.error());
  const auto after = memory_of(session, endpoint, "after");
  if (auto clean = clean_up(session, **client, prefix); !clean) return clean;
  if (!after) return std::unexpected(after.error());
  if (!print_errors(out, *result)) return fail(kError, "");
  if (interruption.happened()) return fail(kError, "interrupted after " + std::to_string(result->done) + " keys");
  out << fmt::format("PASS: Approximate system memory used : {:.2f} MB.\n", (*after - *before) / (1024 * 1024));
  return {};
}

std::vector<FlagSpec> check_flags(const char* prefix) {
  using enum FlagKind;
  return {{"load", 0, kText, "s", "how much to write: s(mall), m(edium), l(arge) or xl (xLarge)"},
          {"prefix", 0, kText, prefix, "what the keys begin with; there must be no other such keys"},
          {"auto-compact", 0, kBool, "false", "compact the history afterwards"},
          {"auto-defrag", 0, kBool, "false", "defragment each endpoint afterwards"}};
}

}  // namespace

Command check_commands() {
  return {.name = "check",
          .group = "Utility commands",
          .summary = "Writes many keys, and judges speed or memory",
          .flags = {},
          .run = {},
          .children = {{.name = "datascale",
                        .group = nullptr,
                        .summary = "Shows how much memory the member at the first endpoint needs for many keys",
                        .examples = "$ etcdppctl check datascale --load s --auto-compact --auto-defrag",
                        .flags = check_flags("/etcdctl-check-datascale/"),
                        .run = run_datascale,
                        .children = {},
                        .group_flags = {}},
                       {.name = "perf",
                        .group = nullptr,
                        .summary = "Writes for one minute, and judges throughput and latency",
                        .details = "Writes for one minute, and judges throughput and latency. The sizes s, m, l and xl need 150, 1000, 8000 and\n"
                                   "15000 writes per second.",
                        .examples = "$ etcdppctl check perf --load m --auto-compact",
                        .flags = check_flags("/etcdctl-check-perf/"),
                        .run = run_perf,
                        .children = {},
                        .group_flags = {}}},
          .group_flags = {}};
}

}  // namespace etcdpp::ctl
