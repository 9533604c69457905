#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/base/completion.h>
#include <etcdpp/history/archived_wal.h>
#include <etcdpp/inspect/log/dump.h>

namespace etcdpp::waldump {

enum class Question { kFrames, kVerify, kSummary, kHistory, kDiff, kSalvage, kCompletion };
enum class ColorChoice { kAuto, kAlways, kNever };

/// The request on the command line.
struct Request {
  Question question = Question::kFrames;
  std::vector<std::string> paths;
  inspect::log::DumpOptions options;
  ColorChoice color = ColorChoice::kAuto;
  std::string history_key;
  /// The second log for --diff, the directory for --salvage, or the shell for `completion`.
  std::string argument;
  /// It is set if the only path is an archive.
  std::optional<history::FetchOptions> archive;
};

struct Parsed {
  /// If this is empty, the program exits, because everything has been printed.
  std::optional<Request> request;
  int exit_code = 0;
  std::vector<base::CompletedFlag> flags;
};

/// Prints the help to standard output, and errors to standard error.
Parsed parse_command_line(int argc, char** argv);

}  // namespace etcdpp::waldump
