#pragma once

#include <functional>
#include <string>

#include "credential_json.h"
#include "credential_plan.h"
#include "http.h"

namespace etcdpp::objects {

/// Fetches the credentials of a container or of an EC2 instance. It uses no proxy, and follows no redirect.
/// Its timeouts are botocore's: 2 s for the agent of a container, and InstanceMetadata::timeout.
/// Errors: kBadSettings, kRefused, and those of Http.
class MetadataClient {
 public:
  MetadataClient(Http& http, const std::function<bool()>& cancelled) : http_(http), cancelled_(cancelled) {}

  base::Result<IssuedCredentials> fetch(const ContainerAgent& agent);
  base::Result<IssuedCredentials> fetch(const InstanceMetadata& service);

 private:
  base::Result<Response> send(const Endpoint& server, base::Duration timeout, const char* method,
                              const std::string& target, Headers headers);
  /// Returns the body. An empty one is an error.
  base::Result<std::string> get(const Endpoint& server, base::Duration timeout, const std::string& target,
                                const Headers& headers);
  /// The header with the session token of IMDSv2, or none if the service gives none and IMDSv1 is allowed.
  base::Result<Headers> open_session(const InstanceMetadata& service);

  Http& http_;
  const std::function<bool()>& cancelled_;
};

}  // namespace etcdpp::objects
