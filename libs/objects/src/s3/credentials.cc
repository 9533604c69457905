#include "credentials.h"

#include <algorithm>
#include <utility>

#include <etcdpp/base/rfc3339.h>
#include <etcdpp/objects/errc.h>
#include <etcdpp/packing/small_file.h>

#include "answers.h"

namespace etcdpp::objects {
namespace {

constexpr std::int64_t kRenewEarlyMilliseconds = 5 * 60'000;

/// A secret of Kubernetes often ends with a line feed.
base::Result<Credentials> checked_keys(const Credentials& given, const std::string& names) {
  const auto clean = [](const std::string& text) { return std::string(packing::trimmed(text)); };
  Credentials keys{clean(given.key_id), clean(given.secret), clean(given.session_token)};
  if (keys.key_id.empty() || keys.secret.empty()) return base::Error(Errc::kBadSettings, names + " are both needed");
  if (!std::ranges::all_of(keys.key_id + keys.session_token, [](char c) { return c > ' ' && c <= '~'; }))
    return base::Error(Errc::kBadSettings, "the key id or the session token has a blank or a control character");
  return keys;
}

}  // namespace

base::Result<Credentials> CredentialSource::get(std::int64_t wall_milliseconds) {
  const Variables& variable = options_.variable;
  Credentials keys{variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"), variable("AWS_SESSION_TOKEN")};
  if (!keys.key_id.empty() || !keys.secret.empty())
    return checked_keys(keys, "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  if (const std::string file = variable("AWS_WEB_IDENTITY_TOKEN_FILE"); !file.empty())
    return of_identity({file, variable("AWS_ROLE_ARN"), variable("AWS_ROLE_SESSION_NAME")}, wall_milliseconds);

  ETCDPP_ASSIGN(const Section profile, read_profile(variable));
  const auto value = [&profile](const char* name) { return setting(profile, name); };
  if (const std::string file = value("web_identity_token_file"); !file.empty())
    return of_identity({file, value("role_arn"), value("role_session_name")}, wall_milliseconds);
  keys = {value("aws_access_key_id"), value("aws_secret_access_key"), value("aws_session_token")};
  // Beside a role, the keys are those of somebody else.
  if (value("role_arn").empty() && (!keys.key_id.empty() || !keys.secret.empty()))
    return checked_keys(keys, "aws_access_key_id and aws_secret_access_key of the profile");
  return base::Error(Errc::kBadSettings,
                     "there are no credentials. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or "
                     "AWS_SHARED_CREDENTIALS_FILE, or AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN. For any other "
                     "source, `aws configure export-credentials --format env` prints the variables");
}

base::Result<Credentials> CredentialSource::of_identity(const WebIdentity& identity, std::int64_t now) {
  if (assumed_ && now < assumed_->renewal_milliseconds) return assumed_->credentials;
  auto fresh = assume_role(identity, now);
  if (fresh) assumed_ = *std::move(fresh);
  // While STS is away, the old ones serve to their end.
  else if (!assumed_ || now >= assumed_->expiry_milliseconds)
    return base::Error(fresh.error().code, "the token in " + identity.token_file + ": " + fresh.error().context);
  return assumed_->credentials;
}

base::Result<CredentialSource::Assumed> CredentialSource::assume_role(const WebIdentity& identity, std::int64_t now) {
  const auto text = packing::read_small_file(identity.token_file);
  if (!text) return base::Error(Errc::kBadSettings, text.error().code.message());
  const std::string token(packing::trimmed(*text));
  Query form{{"Action", "AssumeRoleWithWebIdentity"},
             {"Version", "2011-06-15"},
             {"RoleSessionName", identity.session_name.empty() ? "etcdpp" : identity.session_name},
             {"WebIdentityToken", token}};
  // MinIO can take the rights from the token alone.
  if (!identity.role.empty()) form["RoleArn"] = identity.role;

  const Endpoint server = settings_.sts.value_or(aws_endpoint("sts", settings_.region));
  const auto at_sts = [&server](const base::Error& error) {
    return base::Error(error.code, "STS at " + server.url() + ": " + error.context);
  };
  const auto response =
      http_.send({.server = server,
                  .method = "POST",
                  .target = server.path + '/',
                  .headers = {{"host", server.authority}, {"content-type", "application/x-www-form-urlencoded"}},
                  .body = base::SharedBytes(query_text(form)),
                  .receiver = {},
                  .cancelled = options_.cancelled});
  if (!response) return at_sts(response.error());
  const XmlElement document = parse_xml(response->body).value_or(XmlElement());
  if (!response->succeeded()) return at_sts(error_of_answer(response->status, document, {token}));

  const XmlElement& given = document["AssumeRoleWithWebIdentityResult"]["Credentials"];
  auto keys = checked_keys({given["AccessKeyId"].text, given["SecretAccessKey"].text, given["SessionToken"].text}, "");
  const auto expiry = base::parse_rfc3339(given["Expiration"].text);
  if (!keys || !expiry) return at_sts({Errc::kUnavailable, "the answer has no credentials"});
  return Assumed{*std::move(keys), *expiry - std::min(kRenewEarlyMilliseconds, (*expiry - now) / 2), *expiry};
}

}  // namespace etcdpp::objects
