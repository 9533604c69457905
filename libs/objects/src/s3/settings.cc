#include "settings.h"

#include <charconv>
#include <initializer_list>

#include <etcdpp/objects/errc.h>

namespace etcdpp::objects {
namespace {

/// A value, and the variable or setting that has it.
struct Given {
  std::string name{};
  std::string value{};

  /// The value is not repeated, because it may be a URL with a password.
  base::Error is_not(const std::string& wanted) const { return {Errc::kBadSettings, name + " is not " + wanted}; }
};

struct Sources {
  Given first_of(std::initializer_list<std::string> variables, std::initializer_list<std::string> settings) const {
    for (const std::string& name : variables)
      if (!variable(name).empty()) return {name, variable(name)};
    for (const std::string& name : settings)
      if (!setting(profile, name).empty()) return {name + " of the profile", setting(profile, name)};
    return {};
  }

  base::Result<std::optional<Endpoint>> endpoint(const std::string& own_variable, const std::string& service) const {
    const Given url =
        first_of({own_variable, "AWS_ENDPOINT_URL"}, {"services." + service + ".endpoint_url", "endpoint_url"});
    auto parsed = parse_endpoint(url.value);
    if (!parsed && !url.value.empty()) return url.is_not("a URL such as https://s3.example.com:9000");
    return parsed;
  }

  const Variables& variable;
  const Section& profile;
};

}  // namespace

base::Result<Settings> read_settings(const Variables& variable) {
  ETCDPP_ASSIGN(const Section profile, read_profile(variable));
  const Sources sources{variable, profile};
  Settings settings;
  ETCDPP_ASSIGN(settings.s3, sources.endpoint("AWS_ENDPOINT_URL_S3", "s3"));
  ETCDPP_ASSIGN(settings.sts, sources.endpoint("AWS_ENDPOINT_URL_STS", "sts"));
  settings.ca_bundle = sources.first_of({"AWS_CA_BUNDLE"}, {"ca_bundle"}).value;

  if (const Given region = sources.first_of({"AWS_REGION", "AWS_DEFAULT_REGION"}, {"region"}); !region.value.empty()) {
    if (!is_region(region.value)) return region.is_not("a region such as eu-central-1");
    settings.region = region.value;
  }

  const Given style = sources.first_of({"ETCDPP_S3_ADDRESSING_STYLE"}, {"s3.addressing_style"});
  if (style.value == "path")
    settings.style = AddressStyle::kPath;
  else if (style.value == "virtual")
    settings.style = AddressStyle::kVirtual;
  else if (!style.value.empty() && style.value != "auto")
    return style.is_not("auto, path or virtual");

  if (const Given attempts = sources.first_of({"AWS_MAX_ATTEMPTS"}, {"max_attempts"}); !attempts.value.empty()) {
    const char* const end = attempts.value.data() + attempts.value.size();
    settings.attempts = 0;
    if (std::from_chars(attempts.value.data(), end, settings.attempts).ptr != end || settings.attempts == 0)
      return attempts.is_not("a number from 1 on");
  }
  return settings;
}

}  // namespace etcdpp::objects
