#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include <etcdpp/repair/finding.h>
#include <etcdpp/server/server.h>

namespace etcdpp::server {

/// How a running member passes what it has found to its next start (Server::Options::on_restart).

/// For Member::Options::on_failure. Damage that a read has met leads to a restart without a finding: the start reads
/// everything again, and so decides whether the disk is damaged. A loss of entries is recorded on disk first.
std::function<void(const base::Error&)> restart_or_fail(const Server::Options& options);
/// For RepairMonitor::Ports::restart.
std::function<void(const repair::Finding&)> restart_in_order(const Server::Options& options);

/// These write and read Server::Options::finding.
std::string encode_finding(const repair::Finding& finding);
std::optional<repair::Finding> decode_finding(std::string_view text);

}  // namespace etcdpp::server
