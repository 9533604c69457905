#include "metadata.h"

#include <utility>

#include <etcdpp/objects/errc.h>
#include <etcdpp/packing/small_file.h>

#include "answers.h"

namespace etcdpp::objects {

base::Result<IssuedCredentials> MetadataClient::fetch(const ContainerAgent& agent) {
  const auto text =
      agent.token_file.empty() ? base::Result<std::string>(agent.token) : packing::read_small_file(agent.token_file);
  if (!text)
    return base::Error(Errc::kBadSettings, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: " + text.error().message());
  const std::string_view token = packing::trimmed(*text);
  if (token.contains('\r') || token.contains('\n'))
    return base::Error(Errc::kBadSettings, "the authorization token has several lines");
  Headers headers{{"accept", "application/json"}};
  if (!token.empty()) headers["authorization"] = token;
  ETCDPP_ASSIGN(const std::string document, get(agent.server, agent.target, headers));
  return parse_credential_json(document, JsonFormat::kMetadata);
}

base::Result<IssuedCredentials> MetadataClient::fetch(const InstanceMetadata& service) {
  const std::string folder = "/latest/meta-data/iam/security-credentials/";
  ETCDPP_ASSIGN(const Headers session, open_session(service));
  const auto role = get(service.server, folder, session);
  if (!role) return base::Error(role.error().code, role.error().context + "; check that the instance has a role");
  const std::string target = folder + uri_encoded(packing::trimmed(*role), "+=,@");
  ETCDPP_ASSIGN(const std::string document, get(service.server, target, session));
  return parse_credential_json(document, JsonFormat::kMetadata);
}

base::Result<Headers> MetadataClient::open_session(const InstanceMetadata& service) {
  const auto response =
      send(service.server, "PUT", "/latest/api/token", {{"x-aws-ec2-metadata-token-ttl-seconds", "300"}});
  if (!response)
    return base::Error(response.error().code,
                       response.error().context + "; a container needs a hop limit of at least 2");
  if (response->succeeded())
    return Headers{{"x-aws-ec2-metadata-token", std::string(packing::trimmed(response->body))}};
  if (service.allow_v1 && response->status >= 403 && response->status <= 405) return Headers();
  return error_of_answer(response->status, {}, {});
}

base::Result<std::string> MetadataClient::get(const Endpoint& server, const std::string& target,
                                              const Headers& headers) {
  ETCDPP_ASSIGN(const Response response, send(server, "GET", target, headers));
  if (!response.succeeded()) return error_of_answer(response.status, {}, {});
  return response.body;
}

base::Result<Response> MetadataClient::send(const Endpoint& server, const char* method, const std::string& target,
                                            Headers headers) {
  headers["host"] = server.authority;
  return http_.send({.server = server,
                     .method = method,
                     .target = server.path + target,
                     .headers = std::move(headers),
                     .body = base::SharedBytes(),
                     .receiver = {},
                     .cancelled = cancelled_});
}

}  // namespace etcdpp::objects
