#pragma once

#include <system_error>

namespace etcdpp::recovery {

/// Why a snapshot could not be saved, read or restored, or a cluster not be recovered. The context of the Error names the file or the directory, and
/// says what to do next.
enum class Errc {
  /// The file is not a snapshot, or only a part of one.
  kNotASnapshot = 1,
  /// The pages of the database contradict each other.
  kDamaged,
  /// The SHA-256 at the end does not belong to the bytes before it.
  kWrongHash,
  /// There is no SHA-256 at the end.
  kNoHash,
  /// The flags do not describe a member of a new cluster.
  kBadMember,
  /// The target of a restore exists already. Nothing is ever overwritten.
  kExists,
  /// Another restore into the same directory is running.
  kBusy,
  /// A newer etcd has saved the snapshot. It may contain what no member of this version understands.
  kNewerVersion,
  /// The bumped revision would be larger than a revision can be.
  kRevisionTooLarge,
  /// A member is running on the files that were to be read.
  kRunning,
  /// There is nothing from which a cluster can begin again.
  kNoData,
  /// The directories belong to different clusters.
  kOtherCluster,
  /// The files do not contain enough to restore the requested revision or time.
  kUnreachable,
  /// The state is not the one that the other members of the new cluster have got.
  kOtherState,
};

std::error_code make_error_code(Errc code);

}  // namespace etcdpp::recovery

template <>
struct std::is_error_code_enum<etcdpp::recovery::Errc> : std::true_type {};
