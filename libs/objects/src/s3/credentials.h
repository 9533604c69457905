#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/base/result.h>
#include <etcdpp/objects/store.h>

#include "http.h"
#include "settings.h"
#include "signature.h"

namespace etcdpp::objects {

/// Finds the credentials for each request, in the order of AWS's libraries: keys in variables, a web identity in
/// variables, and then the profile. The files are read each time, so whoever renews them needs to tell nobody.
/// No metadata service is asked, neither that of an instance nor that of a container.
///
/// Ownership: the arguments must outlive it. Errors: kBadSettings, and those of a request to STS.
class CredentialSource {
 public:
  CredentialSource(const Settings& settings, const StoreOptions& options, Http& http)
      : settings_(settings), options_(options), http_(http) {}

  base::Result<Credentials> get(std::int64_t wall_milliseconds);
  /// The server has refused them, so STS is asked for new ones.
  void forget() { assumed_.reset(); }

 private:
  struct WebIdentity {
    std::string token_file;
    std::string role;
    std::string session_name;
  };
  struct Assumed {
    Credentials credentials;
    std::int64_t renewal_milliseconds = 0;
    std::int64_t expiry_milliseconds = 0;
  };

  base::Result<Credentials> of_identity(const WebIdentity& identity, std::int64_t now);
  base::Result<Assumed> assume_role(const WebIdentity& identity, std::int64_t now);

  const Settings& settings_;
  const StoreOptions& options_;
  Http& http_;
  std::optional<Assumed> assumed_;
};

}  // namespace etcdpp::objects
