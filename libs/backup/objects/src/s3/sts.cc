#include "sts.h"

#include <utility>

#include <etcdpp/base/key_pipe.h>
#include <etcdpp/base/rfc3339.h>
#include <etcdpp/base/text.h>
#include <etcdpp/objects/errc.h>

#include "answers.h"

namespace etcdpp::objects {

base::Result<IssuedCredentials> StsClient::assume(const WebIdentity& identity) {
  const auto text = base::read_key_file(identity.token_file);
  if (!text) return base::Error(Errc::kBadSettings, text.error().code.message());
  return call("AssumeRoleWithWebIdentity", identity.role, std::string(base::trimmed(*text)), {});
}

base::Result<IssuedCredentials> StsClient::assume(const Role& role, const Credentials& caller) {
  return call("AssumeRole", role, "", caller);
}

base::Result<IssuedCredentials> StsClient::call(const std::string& action, const Role& role, const std::string& token,
                                                const Credentials& caller) {
  Query form{{"Action", action},
             {"Version", "2011-06-15"},
             {"RoleArn", role.arn},
             {"RoleSessionName", role.session_name.empty() ? "etcdpp" : role.session_name},
             {"ExternalId", role.external_id},
             {"DurationSeconds", role.duration_seconds},
             {"WebIdentityToken", token}};
  // Even the role is optional: MinIO can take the rights from the token alone.
  std::erase_if(form, [](const auto& field) { return field.second.empty(); });
  const std::string body = query_text(form);

  const auto locate = [this](EndpointVariant variant) {
    return settings_.sts.value_or(aws_endpoint("sts", region_, variant));
  };
  const auto make_call = [&](const Endpoint& server) {
    const std::string path = server.path + '/';
    Headers headers{{"host", server.authority}, {"content-type", "application/x-www-form-urlencoded"}};
    if (!caller.key_id.empty())
      sign({"POST", path, "", body, "sts"}, caller, region_, clock_.wall_milliseconds(), headers);
    return HttpCall{.server = server,
                    .method = "POST",
                    .target = path,
                    .headers = std::move(headers),
                    .body = base::SharedBytes(body),
                    .receiver = {},
                    .cancelled = options_.cancelled};
  };
  const auto at_sts = [&](const base::Error& error) {
    return base::Error(error.code, "STS at " + locate(settings_.sts_variant).url() + ": " + error.context);
  };
  const auto response = router_.send(locate, make_call, clock_.now());
  if (!response) return at_sts(response.error());
  const XmlElement document = parse_xml(response->body).value_or(XmlElement());
  if (!response->succeeded())
    return at_sts(error_of_answer(response->status, document, {token, caller.secret, caller.session_token}));

  const std::string result = action + "Result";
  const XmlElement& given = document[result]["Credentials"];
  auto keys = checked_keys({given["AccessKeyId"].text, given["SecretAccessKey"].text, given["SessionToken"].text}, "");
  const auto expiry = base::parse_rfc3339(given["Expiration"].text);
  if (!keys || !expiry) return at_sts({Errc::kUnavailable, "the response has no credentials"});
  return IssuedCredentials{*std::move(keys), expiry};
}

}  // namespace etcdpp::objects
