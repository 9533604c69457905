#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/config/config.h>
#include <etcdpp/config/zap_logger.h>

namespace etcdpp::config {

/// A log line that is held back until the logger is open.
struct StartupLine {
  base::LogLevel level = base::LogLevel::kInfo;
  std::string message;
  std::vector<base::LogField> fields;
};

/// The result of the command line, the environment and the configuration file.
///
/// The daemon proceeds like this:
///
/// 1. It prints `out` to standard output and `err` to standard error.
/// 2. If `run` is false and `lines` is empty, it ends with `exit_code`.
/// 3. It opens a logger with log_options(config). If that fails, it prints the error and ends.
/// 4. It writes `lines` to the logger. If `run` is false, it then ends with `exit_code`.
struct CommandLine {
  bool run = false;
  int exit_code = 0;
  std::string out;
  std::string err;
  std::vector<StartupLine> lines;
  Config config;
};

/// Parses flags in Go's style (`-x v`, `--x=v`, booleans `--x` or `--x=false`), `ETCD_*` variables ("NAME=value") and
/// `--config-file`. It then validates the result. Settings of etcd 3.5 and 3.6 are given to their successors.
///
/// `arguments` are those after the name of the program; `program` appears in the log. The function reads only the
/// configuration file, through `files`. It never throws, and never ends the process. `release` is for `--version`.
CommandLine parse_command_line(std::string_view program, std::span<const std::string> arguments,
                               std::span<const std::string> environment, base::Env& files, std::string_view release = "unknown");

/// Combines `--log-level`, `--log-format`, `--log-outputs` and the flags of the rotation.
base::Result<LogOptions> log_options(const Config& config);

/// The text for `--help`: every flag with its default, under etcd's headings.
std::string help_text();
/// The text for `--version`. `release` is the version of etcdpp itself.
std::string version_text(std::string_view release = "unknown");

}  // namespace etcdpp::config
