#include "metadata.h"

#include <utility>

#include <etcdpp/base/key_pipe.h>
#include <etcdpp/base/text.h>
#include <etcdpp/objects/errc.h>

#include "answers.h"

namespace etcdpp::objects {
namespace {

constexpr base::Duration kAgentTimeout = std::chrono::seconds(2);

/// Repeats a request to the instance metadata service as often as its settings allow.
template <typename Attempt>
auto with_attempts(const InstanceMetadata& service, const Attempt& attempt) {
  auto result = attempt();
  for (unsigned made = 1; !result && result.error().code != Errc::kCancelled && made < service.attempts; ++made)
    result = attempt();
  return result;
}

}  // namespace

base::Result<IssuedCredentials> MetadataClient::fetch(const ContainerAgent& agent) {
  const auto text =
      agent.token_file.empty() ? base::Result<std::string>(agent.token) : base::read_key_file(agent.token_file);
  if (!text)
    return base::Error(Errc::kBadSettings, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: " + text.error().message());
  const std::string_view token = base::trimmed(*text);
  if (token.contains('\r') || token.contains('\n'))
    return base::Error(Errc::kBadSettings, "the authorization token has several lines");
  Headers headers{{"accept", "application/json"}};
  if (!token.empty()) headers["authorization"] = token;
  ETCDPP_ASSIGN(const std::string document, get(agent.server, kAgentTimeout, agent.target, headers));
  return parse_credential_json(document, JsonFormat::kMetadata);
}

base::Result<IssuedCredentials> MetadataClient::fetch(const InstanceMetadata& service) {
  const std::string folder = "/latest/meta-data/iam/security-credentials/";
  ETCDPP_ASSIGN(const Headers session, open_session(service));
  const auto role = with_attempts(service, [&] { return get(service.server, service.timeout, folder, session); });
  if (!role)
    return base::Error(role.error().code,
                       role.error().context + "; check that the instance has a role" +
                           (session.empty() ? ", and that a container has a hop limit of at least 2" : ""));
  const std::string target = folder + uri_encoded(base::trimmed(*role), "+=,@");
  return with_attempts(service, [&]() -> base::Result<IssuedCredentials> {
    ETCDPP_ASSIGN(const std::string document, get(service.server, service.timeout, target, session));
    return parse_credential_json(document, JsonFormat::kMetadata);
  });
}

base::Result<Headers> MetadataClient::open_session(const InstanceMetadata& service) {
  const base::SystemClock clock;
  const Headers lifetime{{"x-aws-ec2-metadata-token-ttl-seconds", "21600"}};
  for (unsigned made = 1;; ++made) {
    const base::Instant began = clock.now();
    const auto response = send(service.server, service.timeout, "PUT", "/latest/api/token", lifetime);
    if (response && response->succeeded())
      return Headers{{"x-aws-ec2-metadata-token", std::string(base::trimmed(response->body))}};
    const base::Error error = response ? error_of_answer(response->status, {}, {}) : response.error();
    if (error.code == Errc::kCancelled || (response && response->status == 400)) return error;
    // Beyond the hop limit, the response with the token never arrives.
    const bool is_silent = !response && clock.now() - began >= base::Duration(service.timeout) * 9 / 10;
    const bool has_no_tokens = response && response->status >= 403 && response->status <= 405;
    if (!is_silent && !has_no_tokens && made < service.attempts) continue;
    if (service.allow_v1) return Headers();
    return base::Error(error.code, error.context + (is_silent ? "; a container needs a hop limit of at least 2" : ""));
  }
}

base::Result<std::string> MetadataClient::get(const Endpoint& server, base::Duration timeout, const std::string& target,
                                              const Headers& headers) {
  ETCDPP_ASSIGN(const Response response, send(server, timeout, "GET", target, headers));
  if (!response.succeeded()) return error_of_answer(response.status, {}, {});
  if (response.body.empty()) return base::Error(Errc::kUnavailable, "the response is empty");
  return response.body;
}

base::Result<Response> MetadataClient::send(const Endpoint& server, base::Duration timeout, const char* method,
                                            const std::string& target, Headers headers) {
  headers["host"] = server.authority;
  return http_.send({.server = server,
                     .method = method,
                     .target = server.path + target,
                     .headers = std::move(headers),
                     .body = base::SharedBytes(),
                     .receiver = {},
                     .cancelled = cancelled_,
                     .timeout = timeout});
}

}  // namespace etcdpp::objects
