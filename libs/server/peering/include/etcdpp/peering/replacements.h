#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/member/ports/basics.h>
#include <etcdpp/member/ports/cluster.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/net/http_client.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/timer_wheel.h>
#include <etcdpp/peering/member_changes.h>
#include <etcdpp/state/replacement.h>

namespace etcdpp::server {

/// A member that needs a new ID posts its request to kReplacePath at the leader. The leader acts only if it gets the
/// same request from kPendingReplacementPath at the member's peer URL (docs/formats/peer-requests.md).
inline constexpr const char* kReplacePath = "/etcdpp/replace";
inline constexpr const char* kPendingReplacementPath = "/etcdpp/replace/wish";
net::OutgoingRequest replacement_post(const ReplacementRequest& request);

/// Replaces a member that has lost its data with one under a new ID (state/replacement.h). On the leader, it performs
/// the requested membership changes one at a time. On the new learner, it asks for promotion. Before the learner
/// exists, join/new_id.h sends the requests.
///
/// Threads: the I/O thread of the peer port. Create it before that port is served. The arguments must outlive it.
class Replacements final : private net::Timer {
 public:
  /// `on_finished` is called when in_progress() becomes false.
  Replacements(const Basics& basics, const Cluster& cluster, base::Env& env, PeerNetwork& network,
               net::IoThread& thread, const MemberChanges& changes, std::function<void()> on_finished);

  /// Whether this member waits for its promotion. Threads: any.
  bool in_progress() const { return in_progress_; }

 private:
  void answer(net::HttpExchangePtr exchange);
  /// The reason why this request can never be granted, if there is one.
  std::optional<std::string> permanent_refusal(const net::HttpRequest& http, const ReplacementRequest& request) const;
  base::Result<ReplacementStep> next_step(const ReplacementRequest& request) const;
  void confirm(const ReplacementRequest& request, Done<void> done);
  void make_step(const ReplacementRequest& request, Done<void> done);

  void on_timer() override;
  void ask_for_promotion();

  const Basics basics_;
  const Cluster cluster_;
  base::Env& env_;
  PeerNetwork& network_;
  net::IoThread& thread_;
  const MemberChanges& changes_;
  const std::function<void()> on_finished_;
  bool stepping_ = false;
  std::optional<ReplacementRequest> own_request_;
  std::string last_refusal_;
  std::atomic<bool> in_progress_{false};
};

}  // namespace etcdpp::server
