#include <charconv>
#include <chrono>
#include <filesystem>
#include <ostream>
#include <string>
#include <system_error>
#include <thread>

#include <etcdpp/backend/database_file.h>
#include <etcdpp/credentials/passwords.h>
#include <etcdpp/datadir/root_request.h>
#include <etcdpp/inspect/running_member.h>

#include "session/session.h"
#include "system/interruption.h"
#include "system/offline_failure.h"
#include "user_commands.h"

namespace etcdpp::ctl {
namespace {

constexpr auto kBetweenLooksForAnswer = std::chrono::milliseconds(20);
constexpr const char* kAsOwner = "; run this command as the member's user, or as root";

/// Nobody should type a password for a directory that cannot take it.
Outcome<> check_member_runs(const std::string& data_dir) {
  const std::string database = backend::database_path(data_dir);
  std::error_code failed;
  const bool exists = std::filesystem::exists(database, failed);
  if (failed) return fail(kError, readable_message(data_dir + ": " + failed.message() + kAsOwner));
  if (!exists)
    return fail(kError, readable_message(data_dir + " is not the data directory of a member of etcdpp; name that of "
                                                    "one that runs. A member of etcd cannot reset a password"));
  if (const auto allowed = base::posix_env().check_access(database); !allowed)
    return fail(kError, readable_message("this user may not write " + database + kAsOwner));
  if (inspect::held_by_a_process(database + "-lock")) return {};
  return fail(kError, readable_message("no member runs on " + data_dir + "; start it, because the cluster must agree"));
}

std::string why_unanswered(const base::Error& error) {
  if (error.code == std::errc::device_or_resource_busy) return "another `auth reset-root` is waiting for this member";
  if (error.code == std::errc::connection_refused)
    return "the member does not trust the request, and its log says why" + std::string(kAsOwner);
  if (error.code == std::errc::timed_out)
    return "the member has not taken the request, so nothing was changed; it is still starting, or its release is "
           "older than this command and needs an upgrade";
  if (error.code == std::errc::operation_in_progress)
    return "the member has not answered, so the new password may or may not hold; see whether the cluster has a "
           "quorum, and repeat this command";
  return error.message() + (error.code == std::errc::permission_denied ? kAsOwner : "");
}

/// Returns the user that has the password.
Outcome<std::string> ask_member(const std::string& data_dir, const std::string& password, base::Duration timeout) {
  const Interruption interruption;
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  const auto wait = [&] {
    std::this_thread::sleep_for(kBetweenLooksForAnswer);
    return !interruption.happened() && std::chrono::steady_clock::now() < deadline;
  };
  unsigned cost = credentials::kDefaultCost;
  std::string obstacle;
  for (;;) {
    const auto hash = credentials::hash_password(password, cost);
    if (!hash) return failed_offline(hash.error(), kBadArgs);
    const auto answer = server::send_root_request(data_dir, *hash, wait);
    if (!answer && obstacle.empty()) return fail(kError, readable_message(why_unanswered(answer.error())));
    if (!answer)
      return fail(kError, readable_message("the cluster has not confirmed the change (" + obstacle +
                                           "); see whether it has a quorum, and repeat this command"));
    using enum server::RootAnswer::Kind;
    const std::string& text = answer->text;
    if (answer->kind == kDone) return text;
    if (answer->kind == kNotNow) obstacle = text;
    if (answer->kind == kOtherCost) std::from_chars(text.data(), text.data() + text.size(), cost);
    if ((answer->kind != kNotNow && answer->kind != kOtherCost) || cost < credentials::kLeastCost ||
        cost > credentials::kLargestCost)
      return fail(kError, readable_message("the member refuses: " + text));
  }
}

Outcome<> run_reset_root(Session& session) {
  const std::string& data_dir = session.flags.text("data-dir");
  if (!session.arguments().empty() || data_dir.empty())
    return fail(kBadArgs, "auth reset-root takes no arguments, and needs the --data-dir of a running member");
  if (auto runs = check_member_runs(data_dir); !runs) return runs;
  const auto password = read_new_password(session, "root");
  if (!password) return std::unexpected(password.error());
  if (password->empty()) return fail(kBadArgs, "empty password");
  const auto user = ask_member(data_dir, *password, session.flags.duration("timeout"));
  if (!user) return std::unexpected(user.error());
  const std::string name = readable_message(*user);
  if (name != "root")
    session.io.out << "The user root was added with --no-password, and cannot get one while authentication is on.\n"
                   << "Log in as " << name << " instead, which has the role root.\n";
  session.io.out << "Password of " << name << " updated\n";
  return {};
}

}  // namespace

Command reset_root_command() {
  return {
      .name = "reset-root",
      .group = nullptr,
      .summary = "Gives root a new password, without the old one",
      .details =
          "Gives root a new password, without the old one. Run it on the machine of a running member of etcdpp, as\n"
          "the member's user or as root. It needs no endpoint and no certificate, but the cluster must have a\n"
          "quorum. It also adds root, or grants it the role root, if that is missing.\n\n"
          "A root that was added with --no-password cannot get a password while authentication is on. The user\n"
          "root-rescue then gets the password and the role root.",
      .examples = "$ etcdppctl auth reset-root --data-dir /var/lib/etcd",
      .flags = {{"data-dir", 0, FlagKind::kText, "", "data directory of a running member"},
                kInteractiveFlag,
                {"timeout", 0, FlagKind::kOwnDuration, "30s", "how long to wait for the member and the cluster"}},
      .run = run_reset_root,
      .children = {},
      .group_flags = {},
      .uses_cluster = false,
      .only_here = true};
}

}  // namespace etcdpp::ctl
