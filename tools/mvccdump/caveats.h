#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/inspect/database/command.h>

namespace etcdpp::mvccdump {

/// A reason why an answer may lack the newest writes, although the database could be read. It is printed after the
/// answer, on standard error.
struct Caveat {
  /// The text is safe for a terminal, and may have several lines.
  std::string text;
  /// Whether the reason is damage, which the exit code must show.
  bool is_damage = false;
};

/// Examines the databases that a command is about to read, and the logs beside them.
std::vector<Caveat> find_caveats(base::Env& env, std::string_view command, const inspect::database::Options& options);

}  // namespace etcdpp::mvccdump
