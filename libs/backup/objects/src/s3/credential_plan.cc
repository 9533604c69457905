#include "credential_plan.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include <etcdpp/base/go_quote.h>
#include <etcdpp/base/text.h>
#include <etcdpp/objects/errc.h>

#include "answers.h"
#include "credential_json.h"
#include "text.h"

namespace etcdpp::objects {
namespace {

using PlanResult = base::Result<CredentialPlan>;
/// It is empty if the source is not configured, so that the next one has its turn.
using MaybePlan = std::optional<PlanResult>;

constexpr std::size_t kMaxRoles = 16;
/// The limit for the seconds and for the attempts of a request to the instance metadata service.
constexpr std::uint64_t kMaxMetadataCount = 1000;
constexpr std::string_view kEcsAgent = "169.254.170.2";

base::Error bad_profile(const Profile& profile, const std::string& why) {
  return {Errc::kBadSettings, "the profile " + base::go_quote(profile.name) + ": " + why};
}

base::Error unsupported_in(const Profile& profile, const std::string& what) {
  return bad_profile(profile, what +
                                  " is not supported. Use another profile with `credential_process = aws configure "
                                  "export-credentials --profile NAME`");
}

base::Error no_credentials() {
  return {Errc::kBadSettings,
          "there are no credentials. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or "
          "AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN. The role of an EC2 instance needs "
          "AWS_EC2_METADATA_SERVICE_ENDPOINT. Boto's own files are not supported"};
}

/// `lookup` gets the name of a variable.
MaybePlan static_keys(const Variables& lookup, Rules rules, const std::string& names) {
  Credentials given{lookup("AWS_ACCESS_KEY_ID"), lookup("AWS_SECRET_ACCESS_KEY"), lookup("AWS_SECURITY_TOKEN")};
  if (given.key_id.empty()) return std::nullopt;
  if (rules == Rules::kBasic || given.session_token.empty()) given.session_token = lookup("AWS_SESSION_TOKEN");
  ETCDPP_ASSIGN(const Credentials keys, checked_keys(given, names));
  return CredentialPlan{keys};
}

MaybePlan keys_in_variables(const Variables& variable, Rules rules) {
  return static_keys(variable, rules, "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
}

MaybePlan keys_in_section(const Section& section, Rules rules) {
  return static_keys([&section](const std::string& name) { return setting(section, base::lower_case(name)); }, rules,
                     "aws_access_key_id and aws_secret_access_key of the profile");
}

std::string no_variables(const std::string&) {
  return "";
}

MaybePlan web_identity(const Variables& variable, const Section& section) {
  const auto value = [&](const std::string& name) {
    const std::string given = variable("AWS_" + name);
    return given.empty() ? setting(section, base::lower_case(name)) : given;
  };
  const WebIdentity identity{value("WEB_IDENTITY_TOKEN_FILE"), {value("ROLE_ARN"), value("ROLE_SESSION_NAME")}};
  if (identity.token_file.empty()) return std::nullopt;
  return CredentialPlan{identity};
}

/// Without TLS, the token and the credentials must not leave the machine.
bool is_local_agent(const std::string& host) {
  const std::string address = ip_bytes(host);
  return host == "localhost" || (address.size() == 4 && address.front() == 127) || address == ip_bytes("::1") ||
         host == kEcsAgent || host == "169.254.170.23" || host == "fd00:ec2::23";
}

MaybePlan container_agent(const Variables& variable) {
  const std::string relative = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  if (!relative.empty() && !(relative.starts_with('/') && is_visible_ascii(relative)))
    return base::Error(Errc::kBadSettings, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI is not a path that begins with /");
  const std::string url =
      relative.empty() ? variable("AWS_CONTAINER_CREDENTIALS_FULL_URI") : "http://" + std::string(kEcsAgent) + relative;
  if (url.empty()) return std::nullopt;
  const std::string origin = url.substr(0, url.find_first_of("/?", std::string_view("https://").size()));
  const auto server = parse_endpoint(origin);
  if (!server || !is_visible_ascii(url) || !(server->secure || is_local_agent(server->host())))
    return base::Error(Errc::kBadSettings,
                       "AWS_CONTAINER_CREDENTIALS_FULL_URI must be an https URL, or an http URL of loopback or of the "
                       "agent of ECS or EKS");
  const std::string target = url.substr(origin.size());
  return CredentialPlan{ContainerAgent{*server, target.starts_with('/') ? target : '/' + target,
                                       variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"),
                                       variable("AWS_CONTAINER_AUTHORIZATION_TOKEN")}};
}

/// `profile` is the selected one, also at the end of a chain of roles.
MaybePlan instance_metadata(const Variables& variable, const Profile& profile) {
  const auto value = [&](const std::string& name) {
    const std::string given = variable("AWS_" + name);
    return given.empty() ? profile[base::lower_case(name)] : given;
  };
  const auto count = [&value](const std::string& name) {
    return static_cast<unsigned>(std::clamp<std::uint64_t>(parse_size(value(name)).value_or(1), 1, kMaxMetadataCount));
  };
  const std::string url = value("EC2_METADATA_SERVICE_ENDPOINT");
  if (url.empty() || is_true(variable("AWS_EC2_METADATA_DISABLED"))) return std::nullopt;
  const auto server = parse_endpoint(url);
  if (!server)
    return base::Error(
        Errc::kBadSettings,
        "AWS_EC2_METADATA_SERVICE_ENDPOINT or ec2_metadata_service_endpoint is not a URL such as http://HOST");
  return CredentialPlan{InstanceMetadata{.server = *server,
                                         .allow_v1 = !is_true(value("EC2_METADATA_V1_DISABLED")),
                                         .timeout = std::chrono::seconds(count("METADATA_SERVICE_TIMEOUT")),
                                         .attempts = count("METADATA_SERVICE_NUM_ATTEMPTS")}};
}

/// The credentials that a profile has without the help of another one.
MaybePlan own_credentials(const Variables& variable, const Profile& profile) {
  if (auto plan = web_identity(variable, profile.merged)) return plan;
  if (!profile["sso_account_id"].empty() || !profile["sso_role_name"].empty())
    return unsupported_in(profile, "single sign-on (sso_account_id, sso_role_name)");
  if (auto plan = keys_in_section(profile.credentials, Rules::kAll)) return plan;
  if (!profile["login_session"].empty()) return unsupported_in(profile, "login_session");
  if (profile["credential_process"].empty()) return keys_in_section(profile.config, Rules::kAll);
  const auto command = split_words(profile["credential_process"]);
  if (!command || command->empty()) return bad_profile(profile, "credential_process has a quote that is not closed");
  return CredentialPlan{CredentialProcess{*command}};
}

PlanResult named_source(const Variables& variable, const Profile& profile, const Profile& selected) {
  const std::string source = base::lower_case(profile["credential_source"]);
  const auto needs = [&profile](const std::string& what) {
    return bad_profile(profile, "credential_source needs " + what);
  };
  if (source == "environment") return keys_in_variables(variable, Rules::kAll).value_or(needs("AWS_ACCESS_KEY_ID"));
  if (source == "ecscontainer")
    return container_agent(variable).value_or(
        needs("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or AWS_CONTAINER_CREDENTIALS_FULL_URI"));
  if (source == "ec2instancemetadata")
    return instance_metadata(variable, selected)
        .value_or(needs("AWS_EC2_METADATA_SERVICE_ENDPOINT, without AWS_EC2_METADATA_DISABLED"));
  return needs("the value Environment, EcsContainer or Ec2InstanceMetadata");
}

bool assumes_role(const Profile& profile) {
  return !profile["role_arn"].empty() && profile["web_identity_token_file"].empty();
}

PlanResult role_chain(const Variables& variable, const AwsFiles& files, const Profile& selected) {
  Profile profile = selected;
  std::vector<Role> roles;
  std::set<std::string> visited;
  MaybePlan plan;
  while (!plan) {
    // A profile with keys may be its own source.
    if (roles.size() == kMaxRoles || visited.contains(profile["source_profile"]))
      return bad_profile(profile, "source_profile leads in a circle, or through too many roles");
    visited.insert(profile.name);
    if (!profile["mfa_serial"].empty()) return unsupported_in(profile, "mfa_serial");
    const std::string source = profile["source_profile"], duration = profile["duration_seconds"];
    if (source.empty() == profile["credential_source"].empty())
      return bad_profile(profile, "role_arn needs either source_profile or credential_source");
    roles.insert(roles.begin(), Role{profile["role_arn"], profile["role_session_name"], profile["external_id"],
                                     parse_size(duration) ? duration : ""});
    if (source.empty()) {
      plan = named_source(variable, profile, selected);
    } else if (auto next = files.find(source, Rules::kAll); !next) {
      return bad_profile(profile, "its source_profile " + base::go_quote(source) + " does not exist");
    } else if (assumes_role(*next) && (*next)["aws_access_key_id"].empty()) {
      profile = *std::move(next);
    } else {
      plan = own_credentials(no_variables, *next)
                 .value_or(bad_profile(*next, "it is a source_profile, but has no credentials"));
    }
  }
  if (*plan) (*plan)->roles = std::move(roles);
  return *std::move(plan);
}

PlanResult basic_plan(const Variables& variable) {
  if (auto plan = web_identity(variable, {})) return *plan;
  ETCDPP_ASSIGN(const AwsFiles files, AwsFiles::read(variable));
  ETCDPP_ASSIGN(const Profile profile, files.selected(variable, Rules::kBasic));
  if (auto plan = web_identity(no_variables, profile.merged)) return *plan;
  // Beside a role, the keys are those of somebody else.
  if (assumes_role(profile)) return no_credentials();
  return keys_in_section(profile.merged, Rules::kBasic).value_or(no_credentials());
}

}  // namespace

base::Result<CredentialPlan> plan_credentials(const Variables& variable, Rules rules) {
  if (auto plan = keys_in_variables(variable, rules)) return *plan;
  if (rules == Rules::kBasic) return basic_plan(variable);
  ETCDPP_ASSIGN(const AwsFiles files, AwsFiles::read(variable));
  ETCDPP_ASSIGN(const Profile profile, files.selected(variable, rules));
  if (assumes_role(profile)) return role_chain(variable, files, profile);
  if (auto plan = own_credentials(variable, profile)) return *plan;
  if (auto plan = container_agent(variable)) return *plan;
  return instance_metadata(variable, profile).value_or(no_credentials());
}

}  // namespace etcdpp::objects
