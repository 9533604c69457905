#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "http2_session.h"
#include "test_client.h"

// The guards of an HTTP/2 session with their real limits, without sockets and by a clock that the test sets.

namespace etcdpp::net {
namespace {

using namespace std::chrono_literals;

std::string field_of(std::string_view name, std::string_view value) {
  std::string field(1, '\0');
  return field.append(1, static_cast<char>(name.size()))
      .append(name)
      .append(1, static_cast<char>(value.size()))
      .append(value);
}

std::string reset_frame(std::uint32_t stream) {
  return http2_frame(3, 0, stream, std::string("\0\0\0\x8", 4));
}

/// A session with the connection that drives it. Its calls get no answer, as while a cluster has no majority.
class Outage final : public SessionHost {
 public:
  Outage() {
    clock.advance(1h);
    io.step({});
    grpc.unary("/t.T/Wait", [this](CallRef call, std::string_view) {
      ++handled;
      call->set_on_cancelled([held = call->ref()](CancelReason) {});  // holds the call until then
    });
  }
  void open() {
    session.emplace(*this, io.local<ThreadState>(), grpc, nullptr, limits);
    send(http2_hello());
  }

  /// The frames that open the next stream.
  std::string header(const std::string& more = {}) {
    stream += 2;
    return http2_frame(1, 4, stream,
                       field_of(":method", "POST") + field_of(":path", "/t.T/Wait") +
                           field_of("content-type", "application/grpc") + more);
  }
  std::string call(const std::string& more = {}) {
    const std::string opening = header(more);
    return opening + http2_frame(0, 1, stream, grpc_frame("x"));
  }
  void send(std::string_view bytes) {
    unread.append(bytes);
    turn();
  }
  void pass(std::chrono::milliseconds time) {
    for (; time > 0ms; --time) {
      clock.advance(1ms);
      turn();
    }
  }

  base::ManualClock clock;
  IoThread io{0, clock};
  Limits limits;
  GrpcServer grpc;
  bool tls = false;
  std::string unread;  // as in a socket
  std::uint32_t stream = 1;
  std::size_t handled = 0;
  bool slowed = false;
  std::string closed_for;
  std::optional<Http2Session> session;

 private:
  void turn() {
    io.step({});
    std::size_t at = 0;
    for (;;) {
      OutBuffer out(64 * 1024);
      do {
        out.clear();
        session->fill(out);
      } while (out.full());
      if (due_ <= now()) {
        due_ = base::Instant::max();
        if (const auto next = session->check_time(now())) check_at(*next);
      } else if (at < std::min(unread.size(), 2 * ThreadState::kReadBuffer) && session->wants_read()) {
        const std::string_view piece = std::string_view(unread).substr(at, 16'000);
        session->on_read(piece);
        at += piece.size();
      } else {
        break;
      }
    }
    unread.erase(0, at);
  }

  void mark_dirty() override {}
  void check_at(base::Instant due) override { due_ = std::min(due_, due); }
  base::Instant now() const override { return io.now(); }
  std::string_view peer() const override { return "test"; }
  std::shared_ptr<const TlsPeer> tls_peer() const override { return tls ? std::make_shared<TlsPeer>() : nullptr; }
  void report_closing(Guard guard) override {
    if (closed_for.empty()) closed_for = name_of_guard(guard);
  }
  void report_slowing() override { slowed = true; }

  base::Instant due_ = base::Instant::max();
};

}  // namespace

TEST_CASE("guards: thousands of calls in a second that end at their deadline are no flood") {
  for (const auto cancelled_after : {90ms, 110ms}) {
    Outage outage;
    outage.open();
    for (int round = 0; round < 30; ++round) {
      std::string calls, resets;
      for (int i = 0; i < 800; ++i) {
        calls += outage.call(field_of("grpc-timeout", "100m"));
        resets += reset_frame(outage.stream);
      }
      outage.send(calls);
      outage.pass(cancelled_after);
      outage.send(resets);
    }
    CHECK(outage.handled == 24'000);
    CHECK(!outage.slowed);
    CHECK(outage.closed_for == "");
  }
}

TEST_CASE("guards: a client that cancels faster is slowed down to the limit, and keeps its connection") {
  Outage outage;
  outage.limits.reset_burst = outage.limits.cancel_burst = 1000;
  outage.limits.cancels_per_second = 2000;
  outage.open();
  std::string more;
  bool resets = true;
  SUBCASE("without a deadline") {}
  SUBCASE("with a deadline that excuses nothing") {
    more = field_of("grpc-timeout", "1n");
  }
  SUBCASE("by deadlines alone") {
    more = field_of("grpc-timeout", "1n");
    resets = false;
  }
  for (int round = 0; round < 200; ++round) {
    std::string frames;
    for (int i = 0; i < 100; ++i) {
      frames += outage.call(more);
      if (resets) frames += reset_frame(outage.stream);
    }
    outage.send(frames);
    outage.pass(5ms);
  }
  CHECK(outage.slowed);
  outage.pass(2s);
  // The burst and three seconds allow 7,000. Deadlines pass later than their calls are read, so those may be ahead.
  CHECK(outage.handled > 6500);
  CHECK(outage.handled < (resets ? 7200 : 14'000));
  outage.pass(10s);
  CHECK(outage.handled == 20'000);
  CHECK(outage.closed_for == "");
}

TEST_CASE("guards: refused calls slow their client down, and do not end its connection") {
  Outage outage;
  outage.limits.max_calls_per_connection = 10;
  outage.limits.cancel_burst = 3000;
  outage.open();
  std::string frames;
  for (int i = 0; i < 5000; ++i) frames += outage.call();
  outage.send(frames);
  outage.pass(1s);
  CHECK(outage.slowed);
  CHECK(outage.unread.empty());
  CHECK(outage.closed_for == "");
}

TEST_CASE("guards: streams that are reset before their request end a connection only in a row and without a deadline") {
  const auto verdict = [](const std::string& more, bool calls_between) {
    Outage outage;
    outage.open();
    std::string frames;
    for (int i = 0; i < 3000; ++i) {
      frames += calls_between && i % 1000 == 0 ? outage.call(more) : outage.header(more);
      frames += reset_frame(outage.stream);
    }
    outage.send(frames);
    outage.pass(10ms);
    return outage.closed_for;
  };
  CHECK(verdict("", false) == "too_many_resets");
  CHECK(verdict("", true) == "");
  CHECK(verdict(field_of("grpc-timeout", "1m"), false) == "");
}

TEST_CASE("guards: a port with TLS may be without rules for pings, but not without a limit") {
  const auto verdict = [](bool tls, bool rules_with_tls, int pings, bool with_cancellations) {
    Outage outage;
    outage.tls = tls;
    outage.limits.keepalive_rules_with_tls = rules_with_tls;
    outage.open();
    for (int i = 0; i < pings; ++i) {
      if (with_cancellations) outage.send(outage.call());
      if (with_cancellations) outage.send(reset_frame(outage.stream));
      outage.send(http2_frame(6, 0, 0, "12345678"));
    }
    return outage.closed_for;
  };
  CHECK(verdict(true, false, 100, false) == "");
  CHECK(verdict(false, false, 100, false) == "too_many_pings");
  CHECK(verdict(true, true, 100, false) == "too_many_pings");
  CHECK(verdict(true, false, 3000, false) == "too_many_control_frames");
  CHECK(verdict(true, false, 3000, true) == "");
}

TEST_CASE("guards: the time for a header runs only while the server reads, and ends with a refusal") {
  Outage outage;
  outage.open();
  outage.send(outage.call(field_of("Capital", "x")));
  outage.pass(11s);
  CHECK(outage.closed_for == "");
  outage.send(outage.header().substr(0, 30));
  outage.io.pause_reading();
  outage.pass(11s);
  CHECK(outage.closed_for == "");
  outage.io.resume_reading();
  outage.pass(11s);
  CHECK(outage.closed_for == "header_timeout");
  CHECK(outage.handled == 0);
}

}  // namespace etcdpp::net
