#pragma once

#include <memory>

#include <etcdpp/base/result.h>
#include <etcdpp/member/member.h>
#include <etcdpp/net/tls.h>

namespace etcdpp::server {

/// The feature gate InitialCorruptCheck: compares the keys of this member with those of the others, before it serves anybody. If
/// they differ, the member must not start. Members that do not answer, or are at another revision, are only mentioned in the log.
///
/// Threads: it waits for the network.
base::Result<> compare_with_others(Member& member, std::shared_ptr<net::Tls> tls);

}  // namespace etcdpp::server
