#pragma once

#include <cstdint>
#include <limits>
#include <optional>

#include <etcdpp/base/result.h>
#include <etcdpp/objects/store.h>

#include "credential_plan.h"
#include "metadata.h"
#include "settings.h"
#include "sts.h"

namespace etcdpp::objects {

/// Provides the credentials for each request. AWS's files are read each time, so rotating keys needs no restart.
/// Temporary credentials are renewed 15 minutes before they expire. If that fails, they are used until they expire.
///
/// Ownership: the arguments must outlive it. Errors: those of errc.h.
class CredentialSource {
 public:
  CredentialSource(Rules rules, const Settings& settings, const StoreOptions& options, Http& http)
      : rules_(rules), options_(options), sts_(settings, options, http), metadata_(http, options.cancelled) {}

  base::Result<CredentialPlan> plan() const { return plan_credentials(options_.variable, rules_); }
  base::Result<Credentials> get(std::int64_t wall_milliseconds);
  /// Makes the next get() try to fetch new credentials. A refusal may have other causes, so the cached ones stay.
  void renew_soon() {
    if (cached_) cached_->renewal_milliseconds = std::numeric_limits<std::int64_t>::min();
  }
  /// Starts with the credentials that `other` has fetched.
  void copy_cache(const CredentialSource& other) { cached_ = other.cached_; }

 private:
  struct Cached {
    CredentialPlan plan;
    Credentials keys;
    std::int64_t renewal_milliseconds = 0;
    std::int64_t expiry_milliseconds = 0;
  };

  base::Result<IssuedCredentials> fetch_origin(const CredentialPlan& wanted);

  const Rules rules_;
  const StoreOptions& options_;
  StsClient sts_;
  MetadataClient metadata_;
  std::optional<Cached> cached_;
};

}  // namespace etcdpp::objects
