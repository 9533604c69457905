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
  /// Custom endpoints. If they are empty, those of AWS are used.
  std::optional<Endpoint> s3{};
  std::optional<Endpoint> sts{};
  AddressStyle style = AddressStyle::kAuto;
  /// If it is empty, the system's CAs are trusted.
  std::string ca_bundle{};
  /// The max attempts for a request. Eight take about ten seconds, including the backoff.
  unsigned attempts = 8;
  /// The variants are ignored for a custom endpoint.
  EndpointVariant s3_variant{};
  EndpointVariant sts_variant{};
  std::optional<Proxy> proxy{};
  std::string no_proxy{};
  /// The headers that ask the server to encrypt a new object.
  Headers encryption{};
  /// The rules by which the profile was chosen. The credentials must follow the same ones.
  Rules rules = Rules::kAll;
  /// A warning for each ignored setting.
  std::vector<std::string> warnings{};
};

/// An environment variable overrides the profile. Errors: kBadSettings.
base::Result<Settings> read_settings(const Variables& variable);

}  // namespace etcdpp::objects
