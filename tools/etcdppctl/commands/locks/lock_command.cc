#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "candidacy.h"
#include "kill_on_loss.h"
#include "lock_commands.h"
#include "system/child_process.h"

namespace etcdpp::ctl {
namespace {

/// etcd's clients use this in place of a time to live that is not positive.
constexpr std::int64_t kFallbackTtl = 60;

Outcome<> run_lock(Session& session) {
  const std::vector<std::string>& words = session.arguments();
  if (words.empty()) return fail(kBadArgs, "lock takes a lock name argument and an optional command to execute");
  const auto client = session.client();
  if (!client) return std::unexpected(client.error());
  Candidacy candidacy(session, **client, words[0], "session expired");
  const std::int64_t ttl = session.flags.integer("ttl");
  const auto revision = candidacy.win(ttl > 0 ? ttl : kFallbackTtl, "");
  if (!revision) return std::unexpected(revision.error());
  if (words.size() == 1) return candidacy.hold();

  std::vector<std::string> command(words.begin() + 1, words.end());
  std::vector<std::string> settings{"ETCD_LOCK_KEY=" + candidacy.key(), "ETCD_LOCK_REV=" + std::to_string(*revision)};
  const bool kills = session.flags.boolean("kill-on-loss");
  auto ran = kills ? run_until_loss(session, candidacy, command, settings)
                   : run_child(std::move(command), std::move(settings), ChildInput::kEmpty);
  if (!kills && candidacy.is_lost(session.short_call()))
    session.io.err << "Warning: the lock was lost while the command ran, so another process may have held it.\n";
  auto released = candidacy.withdraw();
  return ran ? released : ran;
}

}  // namespace

Command lock_command() {
  return {
      .name = "lock",
      .group = "Concurrency commands",
      .summary = "Holds a lock while a command runs, or until it is interrupted",
      .arguments = "<lockname> [exec-command arg1 arg2 ...]",
      .details =
          "Waits for a lock. Without a command, it prints the key of the lock and holds it until it is interrupted.\n\n"
          "A command runs while the lock is held, and its exit code becomes that of `lock`. Its environment has\n"
          "ETCD_LOCK_KEY, and in ETCD_LOCK_REV a number that is higher for each later holder. If this process dies\n"
          "or loses the cluster, the lock ends after --ttl seconds. The command is not stopped then.\n\n"
          "With --kill-on-loss, the command and all its descendants get SIGTERM and then SIGKILL when the key is\n"
          "deleted, before a lease that cannot be renewed runs out, and when this process dies. The exit code is then "
          "5.",
      .examples = "$ etcdppctl lock deploy\n$ etcdppctl lock deploy --ttl 30 --kill-on-loss -- ./migrate.sh --all",
      .flags = {{"ttl", 0, FlagKind::kInt, "10", "seconds for which the lock outlives this process"},
                {"kill-on-loss", 0, FlagKind::kBool, "false", "end the command if the lock is lost"}},
      .run = run_lock,
      .children = {},
      .group_flags = {}};
}

}  // namespace etcdpp::ctl
