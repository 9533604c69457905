#include "credentials.h"

#include <algorithm>
#include <limits>
#include <string>

#include <etcdpp/base/go_quote.h>
#include <etcdpp/objects/errc.h>

#include "credential_process.h"

namespace etcdpp::objects {
namespace {

constexpr std::int64_t kRenewEarlyMilliseconds = 15 * 60'000;
constexpr std::int64_t kRenewAgainMilliseconds = 60'000;

base::Result<IssuedCredentials> from_source(const std::string& name, base::Result<IssuedCredentials> issued) {
  if (!issued) issued.error().context.insert(0, name + ": ");
  return issued;
}

}  // namespace

base::Result<Credentials> CredentialSource::get(std::int64_t wall_milliseconds) {
  ETCDPP_ASSIGN(const CredentialPlan wanted, plan());
  if (cached_ && cached_->plan != wanted) cached_.reset();
  const bool is_valid = cached_ && wall_milliseconds < cached_->expiry_milliseconds;
  if (is_valid && wall_milliseconds < cached_->renewal_milliseconds) return cached_->keys;

  auto issued = fetch_origin(wanted);
  for (const Role& role : wanted.roles)
    if (issued) issued = from_source("the role " + base::go_quote(role.arn), sts_.assume(role, issued->keys));
  const std::int64_t expiry =
      issued ? issued->expiry_milliseconds.value_or(std::numeric_limits<std::int64_t>::max()) : 0;
  if (is_valid && expiry <= wall_milliseconds) {
    cached_->renewal_milliseconds = wall_milliseconds + kRenewAgainMilliseconds;
    return cached_->keys;
  }
  if (!issued) return issued.error();
  const std::int64_t early = std::min(kRenewEarlyMilliseconds, (expiry - wall_milliseconds) / 2);
  cached_ = Cached{wanted, issued->keys, expiry - early, expiry};
  return cached_->keys;
}

base::Result<IssuedCredentials> CredentialSource::fetch_origin(const CredentialPlan& wanted) {
  if (const auto* identity = std::get_if<WebIdentity>(&wanted.origin))
    return from_source("the token in " + identity->token_file, sts_.assume(*identity));
  if (const auto* process = std::get_if<CredentialProcess>(&wanted.origin))
    return run_credential_process(*process, options_.cancelled);
  if (const auto* agent = std::get_if<ContainerAgent>(&wanted.origin))
    return from_source("container credentials at " + agent->server.url(), metadata_.fetch(*agent));
  if (const auto* service = std::get_if<InstanceMetadata>(&wanted.origin)) {
    auto issued = from_source("instance metadata at " + service->server.url(), metadata_.fetch(*service));
    // This service has its own number of attempts. Only one that has worked before is worth waiting for.
    if (!issued && !cached_ && issued.error().code == Errc::kUnavailable) issued.error().code = Errc::kBadSettings;
    return issued;
  }
  return IssuedCredentials{std::get<Credentials>(wanted.origin)};
}

}  // namespace etcdpp::objects
