#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/recovery/choice.h>

namespace etcdpp::ctl {

/// A data directory of the new cluster, and the command that starts its member.
struct NewDirectory {
  std::string name;
  std::string path;
  std::string command;
};

/// What `recover` has found, decided and written. All texts are whole sentences.
struct RecoverReport {
  std::vector<recovery::MemberFiles> members{};
  recovery::Choice choice{};
  /// The entries from `first` on could not be applied.
  struct NotApplied {
    raft::Index first = 0;
    std::string why;
  };
  std::optional<NotApplied> not_applied{};
  /// The entries about users and roles that were left out (server::Replay).
  std::uint64_t user_changes = 0;

  // The new cluster. These are true for a dry run as well.
  std::int64_t old_revision = 0;
  std::int64_t revision = 0;
  std::uint64_t keys = 0;
  std::uint64_t cleared_alarms = 0;
  /// What `etcdppctl hashkv` shows for each of the new directories.
  std::uint32_t hash = 0;
  std::vector<NewDirectory> created{};
  bool dry_run = false;
  bool auth_needs_etcd = false;

  /// A row for each directory, with the columns kRecoverHeadings.
  std::vector<std::vector<std::string>> rows() const;
  /// What is damaged or cannot be read.
  std::vector<std::string> damage() const;
  /// From what the new cluster begins, and why.
  std::vector<std::string> reasons() const;
  /// What the cluster once had, or may have had, and the new one does not.
  std::vector<std::string> losses() const;
};

inline const std::vector<std::string> kRecoverHeadings{"DIRECTORY", "NAME", "ID", "LAST TERM", "LAST INDEX", "COMMITTED", "DB INDEX", "REVISION", "HASH", "STATE"};

/// Everything but the table.
std::string recover_text(const RecoverReport& report);

}  // namespace etcdpp::ctl
