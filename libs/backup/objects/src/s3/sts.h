#pragma once

#include <string>

#include "credential_json.h"
#include "credential_plan.h"
#include "router.h"

namespace etcdpp::objects {

/// Asks AWS's Security Token Service for the credentials of a role.
///
/// Ownership: the arguments must outlive it. Errors: kBadSettings, kRefused, and those of Http.
class StsClient {
 public:
  StsClient(const Settings& settings, const StoreOptions& options, Http& http)
      : settings_(settings),
        region_(settings.region),
        options_(options),
        router_(settings.sts_variant, settings, options, http) {}

  base::Result<IssuedCredentials> assume(const WebIdentity& identity);
  base::Result<IssuedCredentials> assume(const Role& role, const Credentials& caller);

 private:
  /// The request has either a token, or the signature of a caller.
  base::Result<IssuedCredentials> call(const std::string& action, const Role& role, const std::string& token,
                                       const Credentials& caller);

  const Settings& settings_;
  /// It stays the configured one if the bucket turns out to be in another region.
  const std::string region_;
  const StoreOptions& options_;
  Router router_;
  const base::SystemClock clock_{};
};

}  // namespace etcdpp::objects
