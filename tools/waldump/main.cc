// waldump shows the contents of a write-ahead log, however damaged it is. This file reads the flags, and calls one
// function of libs/tools/inspect, which prints text or JSON.

#include <csignal>
#include <cstdio>
#include <thread>

#include <etcdpp/base/completion.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/standard_files.h>
#include <etcdpp/base/standard_output.h>
#include <etcdpp/inspect/log/dump.h>
#include <etcdpp/inspect/running_member.h>
#include <etcdpp/inspect/start_verdict.h>

#include "archives.h"
#include "flags.h"
#include "terminal.h"

namespace {

using namespace etcdpp;
using waldump::Question;

constexpr auto kSettle = std::chrono::milliseconds(20);
constexpr auto kFollow = std::chrono::milliseconds(100);

base::Result<inspect::log::Ending> answer(const waldump::Request& request, const inspect::log::DumpHooks& hooks, const inspect::log::Sink& sink) {
  base::Env& env = base::posix_env();
  const inspect::log::DumpOptions& options = request.options;
  switch (request.question) {
    case Question::kVerify: return inspect::log::verify(env, request.paths, options.style, hooks, sink);
    case Question::kSummary: return inspect::log::summarise(env, request.paths, options.filter, options.style, hooks, sink);
    case Question::kHistory: return inspect::log::history(env, request.paths, request.history_key, options.style, hooks, sink);
    case Question::kDiff: return inspect::log::diff(env, request.paths.front(), request.argument, options.style, hooks, sink);
    case Question::kSalvage: {
      // Damage in the old log is not a failure of salvage: the user called it because of that damage.
      auto salvaged = inspect::log::salvage(env, request.paths, request.argument, options.style, hooks, sink);
      if (salvaged) *salvaged = inspect::log::Ending::kIntact;
      return salvaged;
    }
    case Question::kFrames:
    case Question::kCompletion: break;
  }
  return inspect::log::dump(env, request.paths, options, hooks, sink);
}

base::Result<inspect::log::Ending> answer_from_archive(waldump::Request request, const inspect::log::DumpHooks& hooks, const inspect::log::Sink& sink, base::ProgressBar& bar) {
  history::ArchivedWal archive;
  ETCDPP_TRY(waldump::fetch_archive(request, archive, bar));
  bar.begin("reading", 0);
  const inspect::log::Style& style = request.options.style;
  if (request.question == Question::kHistory) return inspect::log::print_changes(base::posix_env(), archive.source, request.history_key, style, hooks, sink);
  return answer(request, hooks, [&](std::string_view text) { return sink(waldump::with_archive_address(std::string(text), archive, style.json)); });
}

// Says what a start would make of each data directory. Returns whether a log has lost synced records.
bool tell_start_verdicts(const waldump::Request& request, base::ProgressBar& bar) {
  std::vector<std::string> paths = request.paths;
  if (request.question == Question::kDiff) paths.push_back(request.argument);
  bool log_damaged = false;
  for (const std::string& path : paths) {
    if (!base::posix_env().list(path)) continue;  // a single segment
    const inspect::StartVerdict verdict = inspect::judge_start(base::posix_env(), path, {}, bar);
    if (!verdict.remarks.empty()) std::fprintf(stderr, "waldump: %s\n", verdict.warning(path).c_str());
    log_damaged |= verdict.log_damaged;
  }
  return log_damaged;
}

int run(int argc, char** argv, base::StandardOutput& output) {
  waldump::Parsed parsed = waldump::parse_command_line(argc, argv);
  if (!parsed.request) return parsed.exit_code;
  waldump::Request& request = *parsed.request;
  if (request.question == Question::kCompletion) {
    const std::string script = base::completion_script(request.argument, {.name = "waldump", .flags = parsed.flags, .children = {{.name = "completion", .summary = "Writes a completion script for a shell", .children = {{"bash"}, {"zsh"}, {"fish"}}}}});
    if (script.empty()) std::fprintf(stderr, "waldump: there are completions for bash, zsh and fish only; run for example: waldump completion bash\n");
    output.write(script);
    return script.empty() ? 2 : 0;
  }
  request.options.style.color = request.options.style.is_text() && (request.color == waldump::ColorChoice::kAlways ||
                                                                  (request.color == waldump::ColorChoice::kAuto && waldump::output_has_colors()));
  // When frames are printed on a terminal, no progress bar is needed.
  const bool wanted = request.question != Question::kFrames || !waldump::output_is_terminal() || request.options.last > 0;
  const base::SystemClock clock;
  base::ProgressBar bar(clock, wanted ? base::ProgressBar::standard_error() : base::ProgressBar::Sink());
  bar.begin("reading", 0);
  inspect::log::DumpHooks hooks;
  hooks.progress = [&](std::uint64_t done, std::uint64_t total) { bar.set(done, total); };
  hooks.settle = [](const std::string& path) {
    if (!inspect::held_by_a_process(path)) return false;
    std::this_thread::sleep_for(kSettle);
    return true;
  };
  hooks.wait = [&] {
    bar.clear();
    return waldump::wait_for_more(kFollow);
  };
  const inspect::log::Sink sink = [&](std::string_view bytes) { return output.write(bytes); };
  const auto ending = request.archive ? answer_from_archive(request, hooks, sink, bar) : answer(request, hooks, sink);
  bar.clear();
  if (!ending) std::fprintf(stderr, "waldump: %s\n", base::printable(ending.error().message()).c_str());
  const bool log_damaged = !request.archive && tell_start_verdicts(request, bar);
  if (!ending) return 1;
  // A log that has lost whole records at its end looks intact by itself.
  const bool looks_intact = request.question == Question::kVerify && *ending == inspect::log::Ending::kIntact;
  return static_cast<int>(looks_intact && log_damaged ? inspect::log::Ending::kDamaged : *ending);
}

}  // namespace

int main(int argc, char** argv) {
  base::hold_standard_files();
  std::signal(SIGPIPE, SIG_IGN);
  base::StandardOutput output("waldump");
  return output.exit_code(run(argc, argv, output), 1);
}
