#pragma once

#include <atomic>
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

/// A member posts its wish to the first path of the leader. The leader acts only if it gets the same wish from the
/// second path at the member's peer URL. Status 200 means that a step was made, and 403 that none will be.
inline constexpr const char* kReplacePath = "/etcdpp/replace";
inline constexpr const char* kWishPath = "/etcdpp/replace/wish";
net::OutgoingRequest wish_request(const ReplacementWish& wish);

/// The part of a running member in replacements under a new id (state/replacement.h). As the leader, it makes the steps
/// that others ask for, one at a time. As the new learner, it asks for its promotion. join/new_id.h comes before that.
///
/// Threads: that of the peer port; create it before the port is served. Ownership: the arguments must outlive it.
class Replacements final : private net::Timer {
 public:
  Replacements(const Basics& basics, const Cluster& cluster, base::Env& env, PeerNetwork& network,
               net::IoThread& thread, const MemberChanges& changes);

  /// Whether this member waits for its promotion. Threads: any.
  bool in_progress() const { return in_progress_; }

 private:
  void answer(net::HttpExchangePtr exchange);
  /// The reason why this request can never be granted, if there is one.
  std::optional<std::string> objection(const net::HttpRequest& request, const ReplacementWish& wish) const;
  base::Result<ReplacementStep> next_step(const ReplacementWish& wish) const;
  void confirm(const ReplacementWish& wish, Done<void> done);
  void make_step(const ReplacementWish& wish, Done<void> done);

  void on_timer() override;
  void ask_for_promotion();

  const Basics basics_;
  const Cluster cluster_;
  base::Env& env_;
  PeerNetwork& network_;
  net::IoThread& thread_;
  const MemberChanges& changes_;
  bool stepping_ = false;
  std::optional<ReplacementWish> own_wish_;
  std::string last_refusal_;
  std::atomic<bool> in_progress_{false};
};

}  // namespace etcdpp::server
