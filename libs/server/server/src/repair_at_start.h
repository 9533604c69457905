#pragma once

#include <memory>

#include <etcdpp/member/member.h>
#include <etcdpp/member_tls/member_tls.h>

#include "client_ports.h"

namespace etcdpp::server {

/// Opens the member. If its files are damaged, it repairs them first, which may wait for another member for ever.
/// Meanwhile, the `ports` tell `etcdppctl status` why. The result is null if the member needs a new ID.
base::Result<std::unique_ptr<Member>> open_or_repair(const Server::Options& options, const Member::Options& member,
                                                     const MemberTls& tls, ClientPorts& ports);

}  // namespace etcdpp::server
