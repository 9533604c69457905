#pragma once

#include <string>

#include <etcdpp/base/shell_command.h>

namespace etcdpp::exchange {

/// The commands that messages about a database recommend. `path` is a database, a snapshot or a data directory.

/// The command that writes a snapshot of it into saved.db, in backticks.
inline std::string command_to_save(const std::string& path) {
  base::ShellCommand command("mvccdump");
  return "`" + command.word("export").flag("--bbolt", "saved.db").word("--snapshot").path(path).text() + "`";
}

/// A sentence with the commands for a damaged file.
inline std::string advice_on_damage(const std::string& path) {
  return "`" + base::ShellCommand("mvccdump").word("verify").path(path).text() + "` shows the damage, and `" +
         base::ShellCommand("mvccdump").word("salvage").path(path).word("rescued.db").text() + "` rescues the rows";
}

}  // namespace etcdpp::exchange
