#pragma once

#include <optional>
#include <string>

#include <etcdpp/base/result.h>

#include "addresses.h"
#include "profile.h"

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
};

/// A variable wins over the profile. Errors: kBadSettings.
base::Result<Settings> read_settings(const Variables& variable);

}  // namespace etcdpp::objects
