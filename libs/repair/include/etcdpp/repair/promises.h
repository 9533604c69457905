#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/raft/floor.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/wal/member_record.h>

namespace etcdpp::repair {

/// The repairs after which a member keeps its id.
enum class Method { kRefill, kReplay, kRewriteLog };
inline constexpr std::array kMethods = {Method::kRefill, Method::kReplay, Method::kRewriteLog};
/// "refill", "replay" or "rewrite-log".
std::string_view to_string(Method method);

/// What a member must still know when its log or its database is lost (docs/formats/promises.md). Any peer can replace
/// data, but only the member knows what it has promised.
struct Promises {
  std::uint64_t member_id = 0;
  std::uint64_t cluster_id = 0;
  /// The term and the vote that the log has synced. No message of a later term or vote has left the member.
  raft::Term term = 0;
  raft::NodeId vote = raft::kNone;
  /// The sequence number of the log's newest segment.
  std::uint64_t segment = 0;
  /// The flag --wal-dir as it was given.
  std::string wal_dir{};
  /// The members of the cluster, without their client URLs. The list may be a moment old.
  std::vector<wal::MemberRecord> members{};
  /// Whether everything in the database has come through this log, from entry 1 on.
  bool log_has_history = false;
  /// Set from the beginning of a refill until the member has caught up.
  std::optional<raft::Floor> floor{};

  /// A repair whose work on the files is not finished. The next start continues it.
  struct Underway {
    Method method = Method::kRefill;
    /// The name of its directory in `member`.
    std::string directory{};
    bool is_set_aside = false;
    friend bool operator==(const Underway&, const Underway&) = default;
  };
  std::optional<Underway> underway{};

  /// How often a method has been used, and when it last began, in milliseconds since 1970.
  struct Tally {
    std::uint64_t count = 0;
    std::int64_t last_milliseconds = 0;
    friend bool operator==(const Tally&, const Tally&) = default;
  };
  std::array<Tally, kMethods.size()> tallies{};
  Tally& tally(Method method) { return tallies[static_cast<std::size_t>(method)]; }
  const Tally& tally(Method method) const { return tallies[static_cast<std::size_t>(method)]; }

  /// Whether a log that ends with this hard state has lost the term or the vote.
  bool exceed(const raft::HardState& state) const {
    return state.term < term || (state.term == term && vote != raft::kNone && state.vote != vote);
  }
  friend bool operator==(const Promises&, const Promises&) = default;
};

/// `member/etcdpp/promises` of a data directory.
std::string promises_path(const std::string& data_dir);
/// `member/REFILLING`, which exists under a floor and has the promises once more.
std::string refilling_path(const std::string& data_dir);
inline bool is_refilling(base::Env& env, const std::string& data_dir) {
  return env.exists(refilling_path(data_dir));
}

/// The newest intact copy, or nothing if there is none. Errors: kFloorLost, kNewerFormat and those of the system.
base::Result<std::optional<Promises>> read_promises(base::Env& env, const std::string& data_dir);

/// Renames the file to `promises.kept`, if there is one. Call it before a program that does not know the file works on
/// the directory, or when one has. The error is kRefilling under a floor.
base::Result<> retire_promises(base::Env& env, const std::string& data_dir);

/// Writes the promises of a member. The file has two copies, which are synced one after the other. So a crash leaves
/// at least one, and after a completed write either one is enough.
///
/// Threads: one at a time. The owner holds the lock of the data directory.
class PromiseFile {
 public:
  /// Reads the file if there is one, and writes nothing. Errors: those of read_promises().
  static base::Result<std::unique_ptr<PromiseFile>> open(base::Env& env, const std::string& data_dir);

  /// What was read or written last.
  const std::optional<Promises>& promises() const { return promises_; }

  /// The promises are durable when this returns. If the disk has no room, the file is removed instead, since no file
  /// is better than a stale one; the next call tries again. During a repair, that is an error.
  base::Result<> write(Promises promises);

 private:
  PromiseFile(base::Env& env, std::string data_dir) : env_(env), data_dir_(std::move(data_dir)) {}
  base::Result<> write_files();

  base::Env& env_;
  const std::string data_dir_;
  /// It stays open, so that a process that has run out of descriptors can still vote.
  std::unique_ptr<base::File> file_;
  std::optional<Promises> promises_;
  std::uint64_t generation_ = 0;
  /// The copy that is written first. It is never the only good one.
  std::size_t first_copy_ = 0;
};

/// `member/RESTORED` says that the directory was made from a backup. Its member never asks for a new id, because that
/// would undo a restore of one member after the other.
base::Result<> mark_restored(base::Env& env, const std::string& data_dir);
bool was_restored(base::Env& env, const std::string& data_dir);

}  // namespace etcdpp::repair
