#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/timer_wheel.h>

namespace etcdpp::net {

class Dial;

/// Finds out whether anybody listens at an address. It opens a connection and closes it again. It sends nothing, so it
/// needs no certificate, and the result does not depend on a handshake.
///
/// Threads: the I/O thread. Ownership: if it is destroyed before its end, `done` is not called.
class Knock final : private Timer {
 public:
  /// `refused` is true only if the other system has said that nobody listens. It is false for an accepted connection,
  /// silence, an unknown name, and a malformed URL. The function may destroy the Knock.
  using Done = std::move_only_function<void(bool refused)>;

  /// The scheme of `url` is http, https, unix or unixs. `done` is called once, later, at most after `limit`.
  /// `source_address` is as in HttpClient::connect_from().
  Knock(IoThread& thread, std::string_view url, base::Duration limit, Done done,
        const std::string& source_address = {});
  ~Knock() override;

  /// Whether the connection was accepted. It can be asked from `done` on.
  bool accepted() const { return accepted_; }

 private:
  void on_timer() override { finish(false); }
  void finish(bool refused);

  Done done_;
  Dial* dial_ = nullptr;
  bool accepted_ = false;
};

}  // namespace etcdpp::net
