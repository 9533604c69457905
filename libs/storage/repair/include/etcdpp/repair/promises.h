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

/// The repairs after which a member keeps its id. Action in decision.h describes them.
enum class Method { kRefill, kReplay, kRewriteLog };
inline constexpr std::array kMethods = {Method::kRefill, Method::kReplay, Method::kRewriteLog};
/// "refill", "replay" or "rewrite-log".
std::string_view to_string(Method method);

/// The member's ids, term and vote, stored outside the WAL and the database (docs/formats/promises.md). Any peer can
/// replace lost data, but only the member knows in which terms it has voted and acknowledged entries.
struct Promises {
  std::uint64_t member_id = 0;
  std::uint64_t cluster_id = 0;
  /// The term and the vote in the WAL at its last fsync. The member has sent no message with a later term or vote.
  raft::Term term = 0;
  raft::NodeId vote = raft::kNone;
  /// The sequence number of the WAL's newest segment.
  std::uint64_t segment = 0;
  /// The flag --wal-dir as it was given.
  std::string wal_dir{};
  /// The members of the cluster, without their client URLs. The list may be slightly out of date.
  std::vector<wal::MemberRecord> members{};
  /// Whether the database was built only from this WAL's entries, without a snapshot or a restore.
  bool log_has_history = false;
  /// The voting restriction of a member that has given up its files, until it has caught up with the leader.
  std::optional<raft::Floor> floor{};

  /// A repair that has not yet replaced all damaged files. The next start continues it.
  struct Underway {
    Method method = Method::kRefill;
    /// The name of the directory in `member` that receives the old files.
    std::string directory{};
    /// Whether all old files have been moved there.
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

  /// Whether a WAL that ends with this hard state has lost the term or the vote.
  bool exceed(const raft::HardState& state) const {
    return state.term < term || (state.term == term && vote != raft::kNone && state.vote != vote);
  }
  friend bool operator==(const Promises&, const Promises&) = default;
};

/// `member/etcdpp/promises` of a data directory.
std::string promises_path(const std::string& data_dir);
/// `member/REFILLING`, a duplicate of the promises file that exists while Promises::floor is set.
std::string refilling_path(const std::string& data_dir);
inline bool is_refilling(base::Env& env, const std::string& data_dir) {
  return env.exists(refilling_path(data_dir));
}

/// Reads the newest intact copy from both files, if there is one. Errors: kFloorLost, kNewerFormat and system errors.
base::Result<std::optional<Promises>> read_promises(base::Env& env, const std::string& data_dir);

/// Renames the promises file to `promises.kept`, if it exists. Call it before or after etcd runs on the directory,
/// because etcd votes without updating the file. It fails with kRefilling while `member/REFILLING` exists.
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

  /// The promises are durable when this returns. If the disk is full, the file is removed, because an outdated file
  /// would be unsafe, and the next call tries again. During a repair, a full disk is an error instead.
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

/// `member/RESTORED` says that the directory was made from a backup. Its member never asks for a new id: while
/// members are restored one at a time, it would rejoin the old cluster and lose the restored data.
base::Result<> mark_restored(base::Env& env, const std::string& data_dir);
bool was_restored(base::Env& env, const std::string& data_dir);

}  // namespace etcdpp::repair
