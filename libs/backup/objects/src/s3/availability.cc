#include "availability.h"

#include <chrono>
#include <string>

#include <etcdpp/objects/errc.h>

namespace etcdpp::objects {
namespace {

constexpr base::Duration kOutageWarningInterval = std::chrono::seconds(15);

std::string whole_seconds(base::Duration time) {
  return std::to_string(std::chrono::ceil<std::chrono::seconds>(time).count()) + " s";
}

}  // namespace

void Availability::note_server() {
  const std::lock_guard lock(mutex_);
  server_exists_ = true;
}

void Availability::note_progress() {
  const std::lock_guard lock(mutex_);
  server_exists_ = true;
  down_since_.reset();
}

base::Result<> Availability::keep_waiting(const base::Error& error, const StoreOptions& options, base::Instant now) {
  const std::lock_guard lock(mutex_);
  if (options.outage_timeout <= base::Duration::zero() || !(server_exists_ || options.wait_for_first_response))
    return error;
  if (!down_since_) down_since_ = now;
  const base::Duration left = options.outage_timeout - (now - *down_since_);
  if (left <= base::Duration::zero())
    return base::Error(Errc::kOutage,
                       error.context + "; gave up after waiting " + whole_seconds(options.outage_timeout));
  if (now >= next_warning_) {
    next_warning_ = now + kOutageWarningInterval;
    options.warn("the object store is unavailable; retrying for another " + whole_seconds(left) + ": " + error.context);
  }
  return {};
}

}  // namespace etcdpp::objects
