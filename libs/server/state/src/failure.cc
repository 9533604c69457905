#include <etcdpp/state/failure.h>

#include <etcdpp/backend/errc.h>
#include <etcdpp/base/storage_fault.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

void Failure::note_failed_read(const base::Error& error) {
  if (!is_database_fault(error)) return;
  if (on_corruption_) return on_corruption_(error);
  report("database cannot be read", error);
}

bool is_database_fault(const base::Error& error) {
  return base::is_corrupt_or_unreadable(error) || error.code == backend::Errc::kEngine;
}

base::Error answer_is_unreadable(std::int64_t revision) {
  return {Errc::kAnswerUnreadable, "it was applied at revision " + std::to_string(revision)};
}

base::Error half_done(const base::Error& error) {
  return is_database_fault(error)
             ? error
             : base::Error(backend::Errc::kEngine, "a request was half applied when this happened: " + error.message());
}

}  // namespace etcdpp::server
