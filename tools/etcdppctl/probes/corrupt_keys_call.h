#pragma once

#include <chrono>
#include <optional>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::client {
class Client;
}

namespace etcdpp::ctl {

/// Calls etcdpp.Repair/CorruptKeys (api/maintenance/repair_service.h) at the only endpoint of `client`, and waits up to
/// `limit` for the member to examine its database. Returns nothing if the database is not known to be corrupt, the user
/// is not root, or the member cannot tell.
std::optional<etcdserverpb::RangeResponse> ask_corrupt_keys(client::Client& client, std::chrono::milliseconds limit);

}  // namespace etcdpp::ctl
