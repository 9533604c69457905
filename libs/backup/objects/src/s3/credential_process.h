#pragma once

#include <chrono>
#include <functional>

#include <etcdpp/base/clock.h>

#include "credential_json.h"
#include "credential_plan.h"

namespace etcdpp::objects {

/// Runs the program of `credential_process`, without a shell and without input, and reads what it prints. Its arguments
/// and its standard error appear in no message, because they may have secrets.
///
/// Limits: after `timeout` or 1 MiB of output, its process group is killed.
/// Errors: kBadSettings, kCancelled.
base::Result<IssuedCredentials> run_credential_process(const CredentialProcess& process,
                                                       const std::function<bool()>& cancelled,
                                                       base::Duration timeout = std::chrono::minutes(1));

}  // namespace etcdpp::objects
