#include <etcdpp/recovery/errc.h>

#include <string>

#include <etcdpp/base/error_category.h>

namespace etcdpp::recovery {

namespace {

std::string message_of(Errc code) {
  switch (code) {
    case Errc::kNotASnapshot: return "this is not a complete snapshot";
    case Errc::kDamaged: return "the snapshot is damaged";
    case Errc::kWrongHash: return "the snapshot has changed since it was saved";
    case Errc::kNoHash: return "the snapshot has no hash at its end";
    case Errc::kBadMember: return "the flags do not describe the new member";
    case Errc::kExists: return "nothing is overwritten";
    case Errc::kBusy: return "another restore is running";
    case Errc::kNewerVersion: return "the snapshot is from a newer version";
    case Errc::kRevisionTooLarge: return "the revision cannot be raised so far";
    case Errc::kRunning: return "a member is running on these files";
    case Errc::kNoData: return "there is nothing to recover from";
    case Errc::kOtherCluster: return "the directories belong to different clusters";
    case Errc::kUnreachable: return "these files do not lead to that state";
    case Errc::kOtherState: return "this member would differ from the others";
  }
  return "unknown";
}

}  // namespace

std::error_code make_error_code(Errc code) {
  static const base::ErrorCategory category("recovery", message_of);
  return {static_cast<int>(code), category};
}

}  // namespace etcdpp::recovery
