#include "repair_advice.h"

#include <fmt/format.h>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/rfc3339.h>
#include <etcdpp/base/shell_command.h>
#include <etcdpp/repair/errc.h>
#include <etcdpp/repair/known_loss.h>
#include <etcdpp/state/divergence.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::server {

namespace {

std::string command_to_recover(const config::Config& config) {
  return base::ShellCommand("etcdppctl").word("recover").word("--dry-run").path(config.effective_data_dir()).text();
}

/// What the operator can do instead of an automatic repair.
std::string manual_steps(const config::Config& config, const repair::Examination& found) {
  if (found.facts.shadow) return way_to_replace_shadow(config);
  if (!found.facts.has_other_voters)
    return fmt::format("`{}` shows what a new data directory would get from these files, and how to make it",
                       command_to_recover(config));
  const std::uint64_t id = found.promises.member_id;
  base::ShellCommand replace("etcdppctl");
  replace.word("member").word("replace").word(id != 0 ? base::hex(id) : config.name);
  return fmt::format(
      "while the other members have a quorum, run `{}` against them, and start this member with the command that it "
      "prints",
      replace.text());
}

}  // namespace

bool is_truncated_wal(const base::Error& cause) {
  return cause.code == wal::Errc::kLogEndsEarly || cause.code == repair::Errc::kLogBehindPromises;
}

std::string repair_advice(const config::Config& config, base::Env& env, repair::Reason reason,
                          const repair::Examination& found, const base::Error& cause) {
  const std::string wal_dir = config.effective_wal_dir();
  const bool has_wal = wal::exists(env, wal_dir);
  std::string by_hand = manual_steps(config, found);
  const repair::KnownLoss loss(env, config.effective_data_dir(), config.wal_dir);
  if (loss.any() && found.facts.has_other_voters)
    by_hand += fmt::format(". If the others cannot regain a quorum, stop them, and add their data directories to `{}`",
                           command_to_recover(config));
  const bool has_lost_entries = is_truncated_wal(cause) || !loss.check(found.facts.floor.has_value());
  // The flag cannot continue a member's files without any WAL.
  const bool can_force = reason != repair::Reason::kForced && (has_wal || found.promises.member_id == 0);
  if (has_lost_entries && can_force)
    by_hand += ". To accept the loss of acknowledged writes instead, start once with --force-truncate-wal";
  if (has_wal && found.facts.log_damaged)
    by_hand += ". To see the damage, run: " + base::ShellCommand("waldump").word("--verify").path(wal_dir).text();
  // Only the promises file records the --wal-dir of the last start.
  if (!has_wal && !found.facts.highest_term && found.facts.obstacle == repair::Reason::kNone && !loss.any())
    by_hand = "if its WAL is only in another directory, name that with --wal-dir. Otherwise, " + by_hand;
  switch (reason) {
    case repair::Reason::kNone:
      return "Next step: " + by_hand;
    case repair::Reason::kFilesMayBeElsewhere:
      if (found.promises.wal_dir != config.wal_dir)
        return found.promises.wal_dir.empty()
                   ? "The last start had no --wal-dir, so leave that flag out"
                   : "The last start had --wal-dir " + base::shell_word(found.promises.wal_dir) + ", so give that flag";
      return fmt::format("Nothing is repaired, because the disk of {} may not be mounted: mount it. If it is lost: {}",
                         loss.is_fenced() || has_wal ? config.effective_data_dir() : wal_dir, by_hand);
    case repair::Reason::kForeignFiles:
      return "Nothing is repaired, because the directory has files of etcd or of another member. If the right files "
             "are lost: " +
             by_hand;
    case repair::Reason::kForced:
      return "Nothing is repaired with --force-truncate-wal or --force-new-cluster: start without them, or: " + by_hand;
    case repair::Reason::kOff:
      return "With --self-repair=refill, the member repairs itself, and keeps the old files. Otherwise: " + by_hand;
    case repair::Reason::kOnlyVoter:
      if (!has_wal && !cause.next_step.empty()) return cause.next_step;  // it says how to restore the database alone
      return "No other voter is known that could refill this member: " + by_hand;
    case repair::Reason::kPromisesUnknown:
      return "The member no longer knows its votes, so it needs a new id: " + by_hand;
    case repair::Reason::kTooOften:
      return fmt::format(
          "The member was refilled at {}, and is damaged again, so its disk may be failing. Check the disk, and start "
          "once with --self-repair-interval=0s. Otherwise: {}",
          base::rfc3339(found.promises.tally(repair::Method::kRefill).last_milliseconds), by_hand);
    case repair::Reason::kNoMajority:
      return fmt::format(
          "The other voter alone cannot refill this member. Stop it too, and add its data directory to `{}`",
          command_to_recover(config));
    case repair::Reason::kShadow:
      return "A shadow is not refilled, because that would force an election: " + way_to_replace_shadow(config);
    case repair::Reason::kNoRoom:
      return fmt::format(
          "A repair keeps the old files, and the disk of {} has no space for new ones beside them: free disk space, "
          "and start "
          "again. Otherwise: {}",
          found.facts.room_for_log ? config.effective_data_dir() : wal_dir, by_hand);
  }
  return by_hand;
}

}  // namespace etcdpp::server
