#pragma once

#include <string_view>

#include <etcdpp/auth/state.h>
#include <etcdpp/raft/errc.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/entry/request_codec.h>
#include <etcdpp/state/entry/request_id.h>
#include <etcdpp/state/waiters.h>

namespace etcdpp::server {

class RaftLoop;
struct MemberState;

/// Gives a request its id, registers who waits for the answer, and puts it into the inbox of raft (hop 4 of a Put).
///
/// Threads: any. Errors: kTooManyRequests, by etcd's rule about the gap between the committed and the applied index,
/// kRequestTooLarge, and kDiskFull or kDisksFull while nothing could be applied. The I/O threads stop reading long before the inbox is full (see Threads). Requests that they
/// had already read, and that do not fit, get kInboxFull. When the member stops, requests get kStopped. The caller gets
/// these errors during the call, and nothing was proposed.
class Proposer {
 public:
  struct Limits {
    std::size_t max_request_bytes;
    base::Duration request_timeout;
    base::Duration tick;
    bool priority_request = false;  ///< the feature gate PriorityRequest
  };
  Proposer(RaftLoop& raft, Waiters& waiters, RequestIdGenerator& ids, MemberState& member, const base::Clock& clock, Limits limits)
      : raft_(raft), waiters_(waiters), ids_(ids), member_(member), clock_(clock), limits_(limits) {}

  /// A proposal may be applied after its time limit, or after its leader was given up. A sender that must hear of that
  /// waits for this long instead, even if the proposal is lost. The proposal itself has the usual time limit.
  using Patience = base::Duration;

  /// `request` is the encoded field `field` of an InternalRaftRequest. `done` gets the answer after the request was
  /// applied, or an error. kInboxFull means that nothing happened, and that you can try again later. Apply judges
  /// the request by the rights of `sender`, which is empty for a client without a user.
  void propose(auth::Identity sender, RequestField field, std::string_view request, Done<ResponseMessage> done, base::Executor& home,
               Patience patience = {});
  /// The same for proposals of the member itself. --max-request-bytes does not apply to them, because a small value
  /// would prevent the member from ever serving clients. If `term` is not 0, the proposal is refused unless this member
  /// is the leader in that term when raft takes it.
  void propose_own(raft::Term term, RequestField field, std::string_view request, Done<ResponseMessage> done, base::Executor& home);
  /// Proposes a conf change, and sets its id.
  void propose_conf_change(raft::ConfChange change, Done<ResponseMessage> done, base::Executor& home);

  /// The number of proposals whose outcome is not known yet.
  std::size_t pending() const { return waiters_.size(); }
  /// Their size.
  std::size_t pending_bytes() const { return waiters_.bytes(); }
  /// A new id for a lease, or for anything else that needs a unique id.
  std::uint64_t next_id() { return ids_.next(); }
  /// The time limit of a request.
  base::Duration request_timeout() const { return limits_.request_timeout; }
  const base::Clock& clock() const { return clock_; }

 private:
  void encode_and_submit(auth::Identity sender, RequestField field, std::string_view request, Done<ResponseMessage> done, base::Executor& home, raft::Term term,
                         std::size_t max_bytes, Patience patience = {});
  void submit(std::uint64_t id, raft::EntryType type, base::SharedBytes payload, Done<ResponseMessage> done, base::Executor& home,
              raft::Term only_in_term = 0, Patience patience = {});

  RaftLoop& raft_;
  Waiters& waiters_;
  RequestIdGenerator& ids_;
  MemberState& member_;
  const base::Clock& clock_;
  const Limits limits_;
};

}  // namespace etcdpp::server
