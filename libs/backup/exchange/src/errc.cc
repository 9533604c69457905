#include <etcdpp/exchange/errc.h>

#include <string>

#include <etcdpp/base/error_category.h>

namespace etcdpp::exchange {

namespace {

std::string message_of(Errc code) {
  switch (code) {
    case Errc::kBadRow: return "etcd's database contains a row that etcd does not write; run mvccdump verify to see it";
    case Errc::kInUse: return "etcd's database was changed while it was being read; stop etcd, and start again";
    case Errc::kBadStream: return "the rows from another member are damaged";
  }
  return "unknown";
}

}  // namespace

std::error_code make_error_code(Errc code) {
  static const base::ErrorCategory category("exchange", message_of);
  return {static_cast<int>(code), category};
}

}  // namespace etcdpp::exchange
