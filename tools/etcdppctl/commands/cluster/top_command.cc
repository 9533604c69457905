#include <algorithm>
#include <future>
#include <optional>
#include <thread>

#include "cluster_commands.h"
#include "reports/top_reading.h"
#include "session/sampler.h"
#include "session/session.h"
#include "system/live_screen.h"

namespace etcdpp::ctl {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kShortestInterval{200};
constexpr milliseconds kLookForKeys{100};

Outcome<> print_one_reading(Session& session, Sampler& sampler, milliseconds interval) {
  const auto before = sampler.take();
  if (!before) return std::unexpected(before.error());
  std::this_thread::sleep_for(interval);
  const auto now = sampler.take();
  if (!now) return std::unexpected(now.error());
  if (auto printed = session.printer->top(compare_samples(*before, *now)); !printed) return printed;
  if (now->cluster.members.empty()) return fail(kError, "");
  return {};
}

/// Shortens the tables until the terminal has room for all of them.
std::string fitted_text(const TopReading& reading, const std::string& footer) {
  std::string text = top_text(reading);
  for (std::size_t rows = 64; rows > 0 && !LiveScreen::fits(text + footer); rows -= 1 + rows / 16) text = top_text(reading, rows);
  return text;
}

/// Shows readings until somebody presses q.
void watch_live(Sampler& sampler, milliseconds interval) {
  std::future<Outcome<TopSample>> next;  // this waits for the last answers when the screen is gone
  LiveScreen screen;
  const std::string footer = "\nq: quit    space: read now\n";
  std::string text = "Waiting for the first two readings.\n";
  std::optional<TopSample> before;
  auto due = std::chrono::steady_clock::now();
  for (;;) {
    if (!next.valid() && std::chrono::steady_clock::now() >= due) next = std::async(std::launch::async, [&sampler] { return sampler.take(); });
    if (next.valid() && next.wait_for(milliseconds(0)) == std::future_status::ready) {
      auto sample = next.get();
      due = std::chrono::steady_clock::now() + interval;
      if (sample) {
        if (before || sample->cluster.members.empty()) text = fitted_text(compare_samples(before.value_or(*sample), *sample), footer);
        before = std::move(*sample);
      } else {
        text = base::printable(sample.error().message) + "\n\nThis view tries again every " + std::to_string(interval.count()) + " ms.\n";
      }
    }
    screen.show(text + footer);
    const char key = screen.key(kLookForKeys);
    if (key == 'q' || key == 'Q') return;
    if (key == ' ') due = {};
  }
}

Outcome<> run_top(Session& session) {
  const Flags& flags = session.flags;
  if (!session.arguments().empty()) return fail(kBadArgs, "top takes no arguments; name the members with --endpoints");
  if (!session.printer) return fail(kBadFeature, "unsupported output format");
  const std::string_view format = session.printer->name();
  if (format != "simple" && format != "json") return fail(kBadFeature, std::string(format) + " not supported as output format");
  const auto interval = std::chrono::duration_cast<milliseconds>(flags.duration("interval"));
  if (interval < kShortestInterval || interval > std::chrono::hours(1)) return fail(kBadArgs, "--interval must be between 200ms and 1h");
  if (flags.integer("prefixes") < 0 || flags.integer("prefixes") > 1000) return fail(kBadArgs, "--prefixes must be between 0 and 1000");
  if (flags.integer("clients") < 0 || flags.integer("clients") > 1000) return fail(kBadArgs, "--clients must be between 0 and 1000");
  const bool live = !flags.boolean("once") && format == "simple" && LiveScreen::possible();
  Sampler sampler(session, {.clients = static_cast<std::size_t>(flags.integer("clients")),
                            .prefixes = static_cast<std::size_t>(flags.integer("prefixes")),
                            .may_watch = true});
  if (!live) return print_one_reading(session, sampler, interval);
  // This may ask for a password, which the screen would take for keys.
  if (auto prepared = session.silence_warnings(); !prepared) return prepared;
  watch_live(sampler, interval);
  return {};
}

}  // namespace

Command top_command() {
  using enum FlagKind;
  return {.name = "top",
          .group = "Cluster maintenance commands",
          .summary = "Shows what the members are doing now, and for which clients and prefixes",
          .details = "Shows what the members are doing now, and for which clients and prefixes. q quits. In a pipe, with --once and with\n"
                     "-w json, it shows one reading, after one interval, and ends.\n\n"
                     "BEHIND    entries of the log that the member has not applied yet\n"
                     "FAILED/S  requests that failed because of the server\n"
                     "SLOW/S    reads and writes that took longer than 128 ms (members of 3.7 or newer)\n"
                     "LOG SYNC  mean time in which the disk has stored new entries\n"
                     "CLIENT    a connection; without a port, the closed and the light connections of a host\n"
                     "KEYS/S    keys that the client's range requests have returned\n"
                     "WAITING   mean number of the client's requests that wait for their turn\n"
                     "HOLDER    a client that has watchers, or that has last granted or renewed leases\n\n"
                     "SLOWEST REQUESTS are the five kinds of requests with the longest mean time in the last interval.\n\n"
                     "What it costs: in each interval, each member returns its status, its member list, its metrics (about 300 kB) and its\n"
                     "clients. Nothing is written. With authentication on, only root sees clients, and etcd does not report them. In those\n"
                     "cases, one member sends every key and value that is written, for the prefixes; --prefixes 0 leaves that out.",
          .examples = "$ etcdppctl top\n$ etcdppctl top --interval 10s --prefixes 0\n$ etcdppctl top -w json | jq '.members[] | {name, behind}'\n"
                      "$ etcdppctl top -w json | jq '.usage.clients[0]'",
          .flags = {{"once", 0, kBool, "false", "show one reading and end"},
                    {"interval", 0, kOwnDuration, "2s", "time between two readings"},
                    {"clients", 0, kInt, "10", "show so many clients in each table"},
                    {"prefixes", 0, kInt, "10", "show so many prefixes in each table; 0 does not watch the keys"}},
          .run = run_top,
          .children = {},
          .group_flags = {},
          .only_here = true};
}

}  // namespace etcdpp::ctl
