#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <etcdpp/proto/lock_queue.h>
#include <etcdpp/state/member_state.h>

#include "operation.h"

namespace etcdpp::server {

/// A call of Observe: it sends the key of an election's leader, each new value of that key, and then the next leader.
///
/// Limit: the watch is suspended while the client reads too slowly, and resumes with the leader of that time.
class Observer final : public Operation {
 public:
  Observer(OperationRegistry& operations, net::CallRef call, const Caller& caller, std::string_view name,
           const MemberState& member, base::Duration election_timeout);

 private:
  void begin() override;
  void on_cancelled() override { end(); }

  void read_leader();
  void await_leader(std::int64_t after);
  void follow(const etcdserverpb::ResponseHeader& header, const mvccpb::KeyValue& leader);
  /// Sends the leader to the client. Returns whether the send buffer can take more.
  bool tell(const etcdserverpb::ResponseHeader& header, const mvccpb::KeyValue& leader);

  const proto::LockQueue queue_;
  const MemberState& member_;
  const base::Duration election_timeout_;
  net::CallRef watched_;  // outlives leader_watch_
  std::unique_ptr<net::Timer> leader_watch_;
  LocalWatch watch_;
  std::string told_key_;   // what was sent last
  std::int64_t told_ = 0;  // and the revision of its value
  bool behind_ = false;
};

}  // namespace etcdpp::server
