#pragma once

#include <map>
#include <memory>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/tls.h>
#include <etcdpp/raft/types.h>

#include "client/questions.h"

namespace etcdpp::server {

class Member;

/// Lifts the quota of a member with a corrupt database while a quorum of the other voters has space. Its compactions
/// may have to wait, and NOSPACE would stop the whole cluster for that. The others still enforce their own quotas.
///
/// Threads: one owner.
class QuotaWaiver {
 public:
  QuotaWaiver(Member& member, std::shared_ptr<net::Tls> tls);

  /// Polls the other voters.
  void update();

 private:
  Member& member_;
  Questions questions_;
  std::map<raft::NodeId, base::Instant> has_space_until_;
};

}  // namespace etcdpp::server
