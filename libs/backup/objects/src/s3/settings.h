#pragma once

#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/result.h>

#include "addresses.h"
#include "profile.h"
#include "proxy.h"
#include "signature.h"

namespace etcdpp::objects {

/// How a bucket is reached (docs/reference/s3.md). Credentials are not here, because they may change at any time.
struct Settings {
  std::string region = "us-east-1";
  /// If they are empty, AWS itself is meant.
  std::optional<Endpoint> s3{};
  std::optional<Endpoint> sts{};
  AddressStyle style = AddressStyle::kAuto;
  /// If it is empty, the system's authorities are trusted.
  std::string ca_bundle{};
  /// With the pauses between them, these take about ten seconds.
  unsigned attempts = 8;
  /// These matter only at AWS itself.
  EndpointVariant s3_variant{};
  EndpointVariant sts_variant{};
  std::optional<Proxy> proxy{};
  std::string no_proxy{};
  /// The headers that ask the server to encrypt a new object.
  Headers encryption{};
  /// The rules by which the profile was chosen. The credentials must follow the same ones.
  Rules rules = Rules::kAll;
  /// One for each setting that is not followed.
  std::vector<std::string> warnings{};
};

/// A variable wins over the profile. Errors: kBadSettings.
base::Result<Settings> read_settings(const Variables& variable);

}  // namespace etcdpp::objects
