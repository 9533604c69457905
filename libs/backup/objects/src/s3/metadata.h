#pragma once

#include <functional>
#include <string>

#include "credential_json.h"
#include "credential_plan.h"
#include "http.h"

namespace etcdpp::objects {

/// Fetches the credentials of a container or of an EC2 instance. It uses no proxy, and follows no redirect.
/// Errors: kBadSettings, kRefused, and those of Http.
class MetadataClient {
 public:
  MetadataClient(Http& http, const std::function<bool()>& cancelled) : http_(http), cancelled_(cancelled) {}

  base::Result<IssuedCredentials> fetch(const ContainerAgent& agent);
  base::Result<IssuedCredentials> fetch(const InstanceMetadata& service);

 private:
  base::Result<Response> send(const Endpoint& server, const char* method, const std::string& target, Headers headers);
  base::Result<std::string> get(const Endpoint& server, const std::string& target, const Headers& headers);
  /// The header with the session token of IMDSv2, or none for a service that has only IMDSv1.
  base::Result<Headers> open_session(const InstanceMetadata& service);

  Http& http_;
  const std::function<bool()>& cancelled_;
};

}  // namespace etcdpp::objects
