// What the user is told about the writes that a database lacks.
#include <algorithm>
#include <string>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/shell_command.h>
#include <etcdpp/inspect/log_rest.h>

namespace etcdpp::inspect::database {

namespace {

/// A name for a printed command to write to.
std::string free_name(base::Env& env, const std::string& wish) {
  std::string name = wish;
  for (int n = 2; env.exists(name); ++n) name = wish + "." + std::to_string(n);
  return name;
}

}  // namespace

std::uint64_t LogRest::writes_up_to(raft::Index index) const {
  return static_cast<std::uint64_t>(std::ranges::upper_bound(writes, index) - writes.begin());
}

std::string LogRest::shortfall(raft::Index applied) const {
  if (log_index <= applied) return base::printable(doubt);
  std::string text = applied == database_index ? "the database in " + (data_directory.empty() ? file : data_directory)
                                               : std::string("the new database");
  text += " ends at entry " + std::to_string(applied) + ", but its log goes on to entry " + std::to_string(log_index) +
          " (writes: " + std::to_string(writes.size() - writes_up_to(applied)) + ")";
  if (!doubt.empty()) return base::printable(text + ", and " + doubt);
  if (applied == committed_index && !in_use) text += ", which the member did not know to be committed";
  return base::printable(text);
}

std::optional<LogRest::Remedy> LogRest::remedy(base::Env& env) const {
  if (log_directory.empty() || (writes.empty() && doubt.empty())) return std::nullopt;
  if (!log_is_elsewhere) {
    const std::string output = free_name(env, "recovered");
    base::ShellCommand recover("etcdppctl");
    recover.word("recover").path(data_directory).flag("--bump-revision", "0").flag("--output", output);
    return Remedy{recover.text(), output + "/default.etcd"};
  }
  if (writes_up_to(last_index()) == 0) return std::nullopt;
  const std::string output = free_name(env, "complete.db");
  base::ShellCommand save("mvccdump");
  save.word("export").flag("--bbolt", output).word("--snapshot").flag("--wal-dir", log_directory).path(file);
  return Remedy{save.text(), output};
}

std::string LogRest::warning(base::Env& env) const {
  const std::string missing = shortfall();
  if (missing.empty()) return {};
  std::string text = "this answer may lack acknowledged writes: " + missing + ".";
  if (log_directory.empty())
    return text + "\nIf the log is elsewhere, `mvccdump export --wal-dir` applies it to a copy.";
  if (in_use) return text + "\nThe running member commits them within seconds.";
  const auto way = remedy(env);
  if (!way) return text;
  return text + "\nThis command applies the log to a copy, so that you can ask about " + way->result + ":\n  " +
         way->command;
}

}  // namespace etcdpp::inspect::database
