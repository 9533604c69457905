#pragma once

#include <cstdint>
#include <initializer_list>
#include <limits>
#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/inspect/database/printer.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/inspect/database/source.h>
#include <etcdpp/kubernetes/value.h>

namespace etcdpp::inspect::database {

/// How a command ended. The value is the exit code of the process.
enum class Exit {
  kFine = 0,
  kDamage = 1,     ///< something in the database is damaged or lost
  kCannot = 2,     ///< the database cannot be read at all, or the usage was wrong
  kNo = 3,         ///< the answer is no: `get` found no such key, or `diff` found differences
  kNoVerdict = 4,  ///< the database is being written to too fast for a consistent answer
};

/// The flags of all commands.
struct Options {
  std::string path;
  std::string other;  ///< the second database of `diff`, or the output of `salvage`
  base::Bytes key;
  base::Bytes prefix;
  std::optional<Bucket> bucket;
  std::int64_t from = 0;
  std::int64_t to = std::numeric_limits<std::int64_t>::max();
  std::optional<base::Bytes> only_key;
  std::int64_t revision = 0;  ///< 0 means the current revision
  bool full = false;
  bool raw = false;
  bool salvage = false;  ///< also read rows that the damaged trees no longer reach
  bool deleted = false;  ///< `get` shows the last value of a deleted key; `ls` lists the deleted keys
  kubernetes::Secrets secrets = kubernetes::Secrets::kStarred;  ///< tables and YAML mask Secrets; JSON does not
  bool snapshot = false;
  std::string bbolt;
  std::int64_t depth = 2;
  std::string separator = "/";
  std::int64_t top = 10;
};

/// What a command works with. The command counts each damaged row here, which makes the exit code kDamage.
struct Context {
  base::Env& env;
  Printer& printer;
  base::ProgressBar& progress;
  const Options& options;
  std::uint64_t bad_checksums = 0;
  std::uint64_t undecodable = 0;

  base::Result<std::unique_ptr<Source>> open(const std::string& path) const { return open_source(env, path); }
  /// Opens a database for a command that reads only the buckets `key`, `meta` and `needed`.
  base::Result<std::unique_ptr<Source>> open_only(const std::string& path, std::initializer_list<Bucket> needed = {}) const {
    return open_source(env, path, {needed.begin(), needed.size()});
  }
  /// Row visitors return this result. Once the output is closed, the result is enough(), which ends the scan.
  base::Result<> go_on() const { return printer.out().closed() ? base::Result<>(enough()) : base::Result<>(); }
};

/// Each command is in the file of its name: buckets_command.cc and so on.
base::Result<Exit> buckets_command(Context& context);
base::Result<Exit> revisions_command(Context& context);
base::Result<Exit> keys_command(Context& context);
base::Result<Exit> get_command(Context& context);
base::Result<Exit> ls_command(Context& context);
base::Result<Exit> history_command(Context& context);
base::Result<Exit> diff_command(Context& context);
base::Result<Exit> leases_command(Context& context);
base::Result<Exit> auth_command(Context& context);
base::Result<Exit> members_command(Context& context);
base::Result<Exit> meta_command(Context& context);
base::Result<Exit> stats_command(Context& context);
base::Result<Exit> hash_command(Context& context);
base::Result<Exit> verify_command(Context& context);
base::Result<Exit> salvage_command(Context& context);
base::Result<Exit> export_command(Context& context);

}  // namespace etcdpp::inspect::database
