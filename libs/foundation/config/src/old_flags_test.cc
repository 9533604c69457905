#include "old_flags.h"

#include <cctype>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/base/temporary.h>

#include "flag_table.h"

namespace etcdpp::config {
namespace {

CommandLine started_with(const std::vector<std::string>& arguments, const std::vector<std::string>& variables = {}) {
  return parse_command_line("etcdppd", arguments, variables, base::posix_env());
}

CommandLine started_with_file(const std::string& text) {
  auto file = base::TemporaryFile::create(base::posix_env(), "/tmp/etcdpp-old-flags", ".yml");
  REQUIRE(file);
  REQUIRE(file->file().write_at(0, text));
  return started_with({"--config-file", file->path()});
}

/// The values of all fields with this name in the log, each followed by a semicolon.
std::string logged(const CommandLine& line, std::string_view name) {
  std::string text;
  for (const StartupLine& l : line.lines) {
    for (const base::LogField& field : l.fields) {
      if (field.name == name) text += std::get<std::string>(field.value) + ";";
    }
  }
  return text;
}

std::string variable_of(std::string_view flag) {
  std::string name = "ETCD_";
  for (const char c : flag) name += c == '-' ? '_' : static_cast<char>(std::toupper(c));
  return name;
}

TEST_CASE("old flags: each one sets its successor, as a flag, as a variable and in a file") {
  for (const OldFlag& old : old_flags()) {
    if (old.fate == OldFlag::Fate::kGone) continue;
    const std::string name(old.name);
    CAPTURE(name);
    const bool gate = old.fate == OldFlag::Fate::kGate;
    const Flag* successor = find_flag(gate ? "feature-gates" : old.successor);
    REQUIRE(successor);
    Config scratch;
    std::string value = is_boolean(old) ? "true" : "7";
    std::string in_file = value;
    if (std::holds_alternative<base::Duration*>(successor->field(scratch))) value = "7ns";
    if (!gate && std::holds_alternative<std::string*>(successor->field(scratch))) in_file = "'7'";
    // Without its companion, LeaseCheckpointPersist is refused.
    const std::string wanted = "AllAlpha=true" + (gate ? "," + std::string(old.successor) + "=true" : "");
    for (const CommandLine& line :
         {started_with({"--" + name + "=" + value, "--feature-gates=AllAlpha=true"}),
          started_with({}, {variable_of(name) + "=" + value, "ETCD_FEATURE_GATES=AllAlpha=true"}),
          started_with_file(name + ": " + in_file + "\nfeature-gates: AllAlpha=true\n")}) {
      REQUIRE(line.run);
      CHECK(flag_text(*successor, line.config) == (gate ? wanted : value));
      CHECK(logged(line, "use-instead").contains(std::string(old.successor) + "=" + value));
      CHECK(logged(line, "environment-variable").empty());
    }
  }
}

TEST_CASE("old flags: a boolean needs no value, and turns a gate on or off") {
  const CommandLine line =
      started_with({"--experimental-initial-corrupt-check", "--experimental-txn-mode-write-with-shared-buffer=false",
                    "--experimental-watch-progress-notify-interval", "5s"});
  REQUIRE(line.run);
  CHECK(line.config.feature_gates.initial_corrupt_check);
  CHECK_FALSE(line.config.feature_gates.txn_mode_write_with_shared_buffer);
  CHECK(line.config.watch_progress_notify_interval == std::chrono::seconds(5));
}

TEST_CASE("old flags: a successor that is set keeps its value, even if that is the default") {
  for (const CommandLine& line :
       {started_with({"--experimental-compaction-batch-limit=7", "--compaction-batch-limit=0",
                      "--feature-gates=InitialCorruptCheck=false", "--experimental-initial-corrupt-check"}),
        started_with({"--compaction-batch-limit=0", "--feature-gates=InitialCorruptCheck=false"},
                     {"ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT=7", "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true"}),
        started_with_file("experimental-compaction-batch-limit: 7\ncompaction-batch-limit: 0\n"
                          "experimental-initial-corrupt-check: true\nfeature-gates: InitialCorruptCheck=false\n")}) {
    REQUIRE(line.run);
    CHECK(line.config.compaction_batch_limit == 0);
    CHECK_FALSE(line.config.feature_gates.initial_corrupt_check);
    CHECK(logged(line, "effect") == "none, because the successor is set too;none, because the successor is set too;");
  }
}

TEST_CASE("old flags: an invalid value is an error on the command line, and a warning elsewhere") {
  CHECK(started_with({"--experimental-corrupt-check-time=soon"}).exit_code == 2);
  CHECK(started_with({"--experimental-initial-corrupt-check=true,CompactHashCheck=true"}).exit_code == 2);
  const CommandLine line = started_with({}, {"ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME=soon"});
  CHECK(line.run);
  CHECK(logged(line, "effect") == "none, because the value is invalid: parse error;");
}

TEST_CASE("old flags: those of removed features only warn, unless the process would become something else") {
  CHECK(started_with({"--enable-v2", "--proxy", "off", "--proxy-dial-timeout=1",
                      "--discovery=", "--discovery-fallback=proxy", "--v2-deprecation=not-yet"})
            .run);
  CHECK(logged(started_with({}, {"ETCD_PROXY=on"}), "error").starts_with("ETCD_PROXY asks for a proxy of the v2 API"));

  base::Env& env = base::posix_env();
  const auto log = base::TemporaryDirectory::create(env, "/tmp/etcdpp-old-flags", ".wal-dir");
  REQUIRE(log);
  const std::vector<std::string> arguments{"--discovery=http://discovery.test/1", "--wal-dir", log->path()};
  CHECK(logged(started_with(arguments), "error").starts_with("--discovery asks for the v2 discovery"));
  REQUIRE(env.open(log->path() + "/0000000000000000-0000000000000000.wal", base::OpenMode::kCreate));
  CHECK(started_with(arguments).run);
}

TEST_CASE("file: the held version needs no quotes") {
  CHECK(started_with_file("hold-cluster-version: 3.5").config.hold_cluster_version == "3.5");
  CHECK(started_with_file("hold-cluster-version: '3.6'").config.hold_cluster_version == "3.6");
}

}  // namespace
}  // namespace etcdpp::config
