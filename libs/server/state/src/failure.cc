#include <etcdpp/state/failure.h>

#include <etcdpp/backend/errc.h>
#include <etcdpp/base/storage_fault.h>

namespace etcdpp::server {

bool is_fatal(const base::Error& error) {
  return base::is_corrupt_or_unreadable(error) || error.code == backend::Errc::kEngine;
}

base::Error half_done(const base::Error& error) {
  return is_fatal(error)
             ? error
             : base::Error(backend::Errc::kEngine, "a request was half applied when this happened: " + error.message());
}

}  // namespace etcdpp::server
