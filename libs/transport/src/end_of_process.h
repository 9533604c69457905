#pragma once

#include <cstddef>
#include <list>

#include <etcdpp/net/knock.h>
#include <etcdpp/net/timer_wheel.h>
#include <etcdpp/transport/end_evidence.h>

#include "peer_link.h"

namespace etcdpp::transport {

/// Gives EndEvidence the sockets and the timer of the transport, and tells the member when the process of a peer has ended.
/// Its connections stop at TCP, whatever the scheme of the URL is.
class EndOfProcess final : private EndEvidence::Port, private net::Timer {
 public:
  explicit EndOfProcess(PeerLink& link) : link_(link) {}

  /// See EndEvidence.
  void streams_closed() { evidence_.streams_closed(link_.context.ledger.round_trip(link_.id)); }
  void heard() { evidence_.heard(); }

 private:
  std::size_t knock(base::Duration limit) override;
  void wake_after(base::Duration pause) override { link_.context.thread.arm(*this, link_.context.thread.now() + pause); }
  void cancel_all() override;
  void ended() override { link_.context.report_end(link_.id); }
  void on_timer() override { evidence_.on_time(); }

  PeerLink& link_;
  EndEvidence evidence_{*this};
  std::list<net::Knock> knocks_;
};

}  // namespace etcdpp::transport
