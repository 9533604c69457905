#include "settings.h"

#include <charconv>
#include <initializer_list>

#include <etcdpp/base/go_quote.h>
#include <etcdpp/base/text.h>
#include <etcdpp/objects/errc.h>

#include "credential_plan.h"
#include "text.h"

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

void read_variants(const Sources& sources, Settings& settings) {
  EndpointVariant variant{
      .fips = is_true(sources.first_of({"AWS_USE_FIPS_ENDPOINT"}, {"use_fips_endpoint"}).value),
      .dual_stack = is_true(sources.first_of({"AWS_USE_DUALSTACK_ENDPOINT"}, {"use_dualstack_endpoint"}).value)};
  // AWS has names for endpoints that look like regions. Other servers may call their regions what they like.
  if (!settings.s3) {
    if (settings.region == "aws-global") settings.region = "us-east-1";
    for (const std::string_view mark : {"fips-", "-fips"}) {
      if (!settings.region.contains(mark)) continue;
      settings.region.erase(settings.region.find(mark), mark.size());
      variant.fips = true;
    }
  }
  settings.s3_variant = settings.sts_variant = variant;
  if (is_true(setting(sources.profile, "s3.use_dualstack_endpoint"))) settings.s3_variant.dual_stack = true;
}

void read_proxy(const Sources& sources, Settings& settings) {
  const Given url = sources.first_of({"https_proxy", "HTTPS_PROXY"}, {});
  if (url.value.empty()) return;
  settings.proxy = parse_proxy(url.value);
  settings.no_proxy = sources.first_of({"no_proxy", "NO_PROXY"}, {}).value;
  if (!settings.proxy)
    settings.warnings.push_back(url.name +
                                " is ignored: only a proxy such as http://proxy.example.com:3128 is supported");
}

base::Result<Headers> read_encryption(const Variables& variable) {
  const std::string method = variable("ETCDPP_S3_SSE"), key = variable("ETCDPP_S3_SSE_KMS_KEY_ID");
  const bool kms = method == "aws:kms" || method == "aws:kms:dsse";
  if (!kms && !method.empty() && method != "AES256")
    return base::Error(Errc::kBadSettings, "ETCDPP_S3_SSE is not AES256, aws:kms or aws:kms:dsse");
  if (!kms && !key.empty())
    return base::Error(Errc::kBadSettings, "ETCDPP_S3_SSE_KMS_KEY_ID needs ETCDPP_S3_SSE=aws:kms");
  if (!is_visible_ascii(key))
    return base::Error(Errc::kBadSettings, "ETCDPP_S3_SSE_KMS_KEY_ID has a blank or a control character");
  Headers headers;
  if (!method.empty()) headers["x-amz-server-side-encryption"] = method;
  if (!key.empty()) headers["x-amz-server-side-encryption-aws-kms-key-id"] = key;
  return headers;
}

void warn_of_unsupported(const Sources& sources, Settings& settings) {
  const auto warn_if = [&settings](const Given& given, std::string_view value) {
    if (base::lower_case(given.value) == value)
      settings.warnings.push_back(given.name + " is ignored: it is not supported");
  };
  warn_if(sources.first_of({"AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"}, {"ignore_configured_endpoint_urls"}), "true");
  warn_if(sources.first_of({"AWS_STS_REGIONAL_ENDPOINTS"}, {"sts_regional_endpoints"}), "legacy");
  warn_if(sources.first_of({}, {"s3.use_accelerate_endpoint"}), "true");
  for (const std::string name : {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"}) {
    const Given key = sources.first_of({name}, {base::lower_case(name)});
    if (key.value.starts_with('"') || key.value.starts_with('\''))
      settings.warnings.push_back(key.name + " begins with a quote, which counts as a part of it. Remove the quotes");
  }
}

base::Result<Settings> settings_by(Rules rules, const AwsFiles& files, const Variables& variable) {
  ETCDPP_ASSIGN(const Profile profile, files.selected(variable, rules));
  const Sources sources{variable, profile.merged};
  Settings settings{.rules = rules};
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
  read_variants(sources, settings);
  read_proxy(sources, settings);
  ETCDPP_ASSIGN(settings.encryption, read_encryption(variable));

  warn_of_unsupported(sources, settings);
  if (const std::string other = variable("AWS_DEFAULT_PROFILE");
      rules == Rules::kAll && !other.empty() && other != profile.name)
    settings.warnings.push_back(
        "AWS_DEFAULT_PROFILE is ignored: " +
        (files.find(other, rules) ? "AWS_PROFILE wins" : "there is no profile " + base::go_quote(other)));
  if (!profile["services"].empty() && !files.config.contains("services " + profile["services"]))
    settings.warnings.emplace_back("services of the profile is ignored: the file `config` has no such section");
  return settings;
}

/// AWS redirects to the region of a bucket only within a partition. GovCloud has no domain of its own.
bool has_same_server(const Settings& a, const Settings& b) {
  const auto partition = [](const std::string& region) {
    const std::string host = aws_endpoint("s3", region).authority;
    return region.starts_with("us-gov-") ? "us-gov" : host.substr(("s3." + region).size());
  };
  return a.s3 == b.s3 && a.ca_bundle == b.ca_bundle && (a.s3 || partition(a.region) == partition(b.region));
}

}  // namespace

base::Result<Settings> read_settings(const Variables& variable) {
  ETCDPP_ASSIGN(const AwsFiles files, AwsFiles::read(variable));
  auto all = settings_by(Rules::kAll, files, variable), basic = settings_by(Rules::kBasic, files, variable);
  // A backup must not alternate between two servers, so this fallback does not depend on which of them answers.
  const auto plan = plan_credentials(variable, Rules::kBasic);
  if (!basic || !plan) return all;
  const bool uses_sts = std::holds_alternative<WebIdentity>(plan->origin);
  if (all && has_same_server(*all, *basic) && (!uses_sts || all->sts == basic->sts)) return all;
  basic->warnings.emplace_back(
      "AWS_DEFAULT_PROFILE and [DEFAULT] are ignored: they conflict with the server or the CA that is configured "
      "without them. Choose the profile with AWS_PROFILE");
  return basic;
}

}  // namespace etcdpp::objects
