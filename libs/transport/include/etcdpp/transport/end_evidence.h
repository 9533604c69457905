#pragma once

#include <cstddef>

#include <etcdpp/base/clock.h>

namespace etcdpp::transport {

/// Decides whether the process of a peer has ended. If it was the leader, the others need not wait for an election
/// timeout then.
///
/// The evidence is complete when all streams with the peer are closed, in both directions, its system refuses
/// connections at each of its URLs, twice and 10 ms apart, and nothing has come from it since. Lost packets and a slow
/// peer are no evidence. Neither is a closed port alone: while a proxy before the peer's port restarts, the streams
/// that the peer has opened live on. A process that ends may close its streams a little earlier than its ports, so this
/// looks again for about a second.
///
/// The class is pure. The transport gives it sockets and a timer, and the simulator gives it its own.
/// Threads: one at a time.
class EndEvidence {
 public:
  class Port {
   public:
    virtual ~Port() = default;
    /// Begins a connection to each URL of the peer, and returns their number. Each leads to a call of knocked(), later,
    /// and at most after `limit`.
    virtual std::size_t knock(base::Duration limit) = 0;
    /// Calls on_time() after this pause.
    virtual void wake_after(base::Duration pause) = 0;
    /// Drops the connections and the timer. They lead to no more calls.
    virtual void cancel_all() = 0;
    /// The evidence is complete.
    virtual void ended() = 0;
  };

  /// The port must outlive this object.
  explicit EndEvidence(Port& port) : port_(port) {}

  /// The last stream with the peer has ended. `round_trip` is the measured one, or zero.
  void streams_closed(base::Duration round_trip);
  /// The peer has opened or answered a stream, or has sent a message.
  void heard() { end_look(); }
  void knocked(bool refused);
  void on_time() { knock(); }

 private:
  void knock();
  void end_look();

  Port& port_;
  base::Duration limit_{};
  int failed_looks_ = 0;
  int rounds_ = 0;           // of this look, which have begun
  std::size_t pending_ = 0;  // the connections of this look without a result
};

}  // namespace etcdpp::transport
