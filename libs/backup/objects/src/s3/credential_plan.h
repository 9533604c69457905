#pragma once

#include <chrono>
#include <string>
#include <variant>
#include <vector>

#include <etcdpp/base/result.h>

#include "addresses.h"
#include "profile.h"
#include "signature.h"

namespace etcdpp::objects {

/// A role to ask STS for. Empty fields are not sent.
struct Role {
  std::string arn;
  std::string session_name;
  std::string external_id{};
  std::string duration_seconds{};
  friend bool operator==(const Role&, const Role&) = default;
};

struct WebIdentity {
  std::string token_file;
  Role role;
  friend bool operator==(const WebIdentity&, const WebIdentity&) = default;
};

struct CredentialProcess {
  /// The program and its arguments. It is never empty.
  std::vector<std::string> command;
  friend bool operator==(const CredentialProcess&, const CredentialProcess&) = default;
};

/// The agent of ECS or of EKS Pod Identity.
struct ContainerAgent {
  Endpoint server;
  std::string target;
  /// The authorization token is read from `token_file` if that is set.
  std::string token_file;
  std::string token;
  friend bool operator==(const ContainerAgent&, const ContainerAgent&) = default;
};

struct InstanceMetadata {
  Endpoint server;
  bool allow_v1 = true;
  /// For each request.
  std::chrono::seconds timeout{1};
  unsigned attempts = 1;
  friend bool operator==(const InstanceMetadata&, const InstanceMetadata&) = default;
};

/// Where the first credentials come from, and the roles that are assumed with them, one after the other.
struct CredentialPlan {
  std::variant<Credentials, WebIdentity, CredentialProcess, ContainerAgent, InstanceMetadata> origin;
  std::vector<Role> roles{};
  friend bool operator==(const CredentialPlan&, const CredentialPlan&) = default;
};

/// Chooses the source in botocore's order (docs/reference/s3.md). It reads AWS's files unless the variables have keys,
/// but runs and contacts nothing. A plan has a metadata address only if a setting names it.
/// Errors: kBadSettings. Limit: 16 roles.
base::Result<CredentialPlan> plan_credentials(const Variables& variable, Rules rules);

}  // namespace etcdpp::objects
