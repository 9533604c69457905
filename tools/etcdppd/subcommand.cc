#include "subcommand.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <thread>
#include <utility>

#include <etcdpp/backend/lmdb_version.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/standard_output.h>
#include <etcdpp/base/url_passwords.h>
#include <etcdpp/config/flags.h>
#include <etcdpp/config/zap_logger.h>
#include <etcdpp/net/library_versions.h>

#include "release.h"

namespace etcdpp::subcommands {
namespace {

constexpr config::FlagSpec kHelpFlag{"help", 'h', config::FlagKind::kBool, "false", "show this help"};

std::string usage_of(const Subcommand& command) {
  return "Usage:\n  etcdppd " + std::string(command.name) + " start [flags]\n\nFlags:\n" +
         config::flag_usage(command.flags);
}

Ending complain(const Subcommand& command, const std::string& why) {
  std::fprintf(stderr, "Error: %s\nRun 'etcdppd %s start --help' for the flags.\n",
               base::without_url_passwords(why).c_str(), std::string(command.name).c_str());
  return {.exit_code = 1};
}

/// What a running subcommand uses. It is never destroyed, because a signal may end the process during the start.
struct Process {
  Process(Subcommand subcommand, config::Flags given) : command(std::move(subcommand)), flags(std::move(given)) {}

  const Subcommand command;
  const config::Flags flags;
  const base::SystemClock clock{};
  std::unique_ptr<config::ZapLogger> logger;
  std::promise<std::unique_ptr<Running>> started;
};

Ending serve(Process& process, const server::ServiceManager::Options& service, const sigset_t& signals) {
  static server::ServiceManager& manager = *new server::ServiceManager(service, *process.logger);
  auto running = process.started.get_future();
  // The start may wait for DNS, so it has its own thread.
  std::thread([&process] {
    auto result = process.command.start(process.flags, process.clock, *process.logger);
    if (!result) {
      const base::Error& error = result.error();
      const bool refused = error.code == std::errc::invalid_argument;
      std::_Exit(complain(process.command, refused ? error.details() : error.message()).exit_code);
    }
    manager.ready("Serving clients on " + process.flags.text("listen-addr"), [] { return true; });
    process.started.set_value(std::move(*result));
  }).detach();
  int signal = 0;
  while (sigwait(&signals, &signal) != 0) {
  }
  process.logger->info("received signal; shutting down", {{"signal", signal == SIGINT ? "interrupt" : "terminated"}});
  if (running.wait_for(std::chrono::milliseconds(200)) == std::future_status::ready) running.get().reset();
  return {.signal = signal};
}

Ending print_versions() {
  base::StandardOutput output("etcdppd");
  output.write(config::version_text(release()) + "OpenSSL: " + net::tls_library_version() +
               "\nnghttp2: " + net::http2_library_version() + "\nLMDB: " + backend::lmdb_version() + "\n");
  return {.exit_code = output.exit_code(0, 1)};
}

}  // namespace

bool is_subcommand(std::span<const std::string> arguments) {
  if (arguments.size() == 1 && arguments[0] == "version") return true;
  return !arguments.empty() && (arguments[0] == "gateway" || arguments[0] == "grpc-proxy");
}

Ending run_subcommand(std::span<const std::string> arguments, const server::ServiceManager::Options& service,
                      const sigset_t& signals) {
  if (arguments[0] == "version") return print_versions();
  Subcommand command = arguments[0] == "gateway" ? gateway_subcommand() : grpc_proxy_subcommand();
  command.flags.push_back(kHelpFlag);
  config::Flags flags(command.flags);
  if (const auto parsed = flags.parse(arguments.subspan(1)); !parsed) return complain(command, parsed.error());
  const std::vector<std::string>& words = flags.arguments();
  if (flags.boolean("help") || words.empty()) {
    base::StandardOutput output("etcdppd");
    output.write(std::string(command.summary) + "\n\n" + usage_of(command));
    return {.exit_code = output.exit_code(0, 1)};
  }
  if (words[0] != "start" || words.size() > 1) {
    return complain(command, "unexpected argument \"" + base::printable(words[words[0] == "start" ? 1 : 0]) + "\"");
  }

  static Process& process = *new Process(std::move(command), std::move(flags));
  config::LogOptions log;
  if (process.flags.knows("debug") && process.flags.boolean("debug")) log.level = base::LogLevel::kDebug;
  auto logger = config::ZapLogger::open(log, process.clock);
  if (!logger) return complain(process.command, logger.error().message());
  process.logger = std::move(*logger);
  process.logger->info("Running: ", {{"args", std::vector<std::string>(arguments.begin(), arguments.end())}});
  return serve(process, service, signals);
}

}  // namespace etcdpp::subcommands
