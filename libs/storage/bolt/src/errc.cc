#include <etcdpp/bolt/errc.h>

#include <string>

#include <etcdpp/base/error_category.h>

namespace etcdpp::bolt {

namespace {

std::string message_of(Errc code) {
  switch (code) {
    case Errc::kNotADatabase: return "bolt: the file is not a bbolt database (it has no valid meta page)";
    case Errc::kDamaged: return "bolt: the database is damaged";
    case Errc::kTooLarge: return "bolt: the data is too large to be held in memory";
    case Errc::kBusy: return "bolt: the file is being written too fast to be read; read a copy or a snapshot instead";
    case Errc::kBadRow: return "bolt: the row is not possible in a database";
    case Errc::kOtherRows: return "bolt: the rows changed while the file was being written; try again";
    case Errc::kExists: return "bolt: the output file already exists; name a new one";
  }
  return "bolt: unknown error";
}

}  // namespace

std::error_code make_error_code(Errc code) {
  static const base::ErrorCategory category("bolt", message_of);
  return {static_cast<int>(code), category};
}

}  // namespace etcdpp::bolt
