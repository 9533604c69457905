#pragma once

#include <string>
#include <vector>

#include "candidacy.h"

namespace etcdpp::ctl {

/// Like run_child(), for a candidacy that has won. The command and its descendants are ended when the key is deleted,
/// and early enough to be gone when a lease that is not renewed can expire. After a loss, it fails with kInterrupted,
/// whatever the command's exit code.
Outcome<> run_until_loss(Session& session, Candidacy& candidacy, const std::vector<std::string>& command,
                         const std::vector<std::string>& settings);

}  // namespace etcdpp::ctl
