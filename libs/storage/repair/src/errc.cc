#include <etcdpp/repair/errc.h>

#include <string>

#include <etcdpp/base/error_category.h>

namespace etcdpp::repair {

namespace {

std::string message_of(Errc code) {
  switch (code) {
    case Errc::kLogBehindPromises:
      return "synced data is missing from the log";
    case Errc::kFloorLost:
      return "the member was being refilled, and the record of its promises is lost";
    case Errc::kNewerFormat:
      return "the promises were written by a newer version; start that version";
    case Errc::kRefilling:
      return "the member is being refilled, and does not have all data yet";
    case Errc::kNoReport:
      return "not the report of a repair";
    case Errc::kNotRepaired:
      return "the member does not repair itself";
    case Errc::kFilesMismatch:
      return "data directory cannot be used";
  }
  return "unknown";
}

}  // namespace

std::error_code make_error_code(Errc code) {
  static const base::ErrorCategory category("repair", message_of);
  return {static_cast<int>(code), category};
}

}  // namespace etcdpp::repair
