#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>

namespace etcdpp::server {

class Member;
class Peers;

/// The interface through which a transport delivers the messages of other members.
struct PeerPort {
  /// The transport calls Member::receive() and the functions that are declared after it.
  Member& member;
  /// Call it after messages were given to `member`, so that it handles them.
  std::function<void()> run;
};

/// A running member, with its loops and their threads, its listeners and its services. etcdppd consists of one.
///
/// Threads: the owning thread calls start() and stop(). The callbacks run in other threads. Ownership: everything in the
/// options must outlive the server.
///
///     auto server = Server::start({config, posix_env(), clock, logger, seed, on_failure});
///     … wait for a signal …
///     (*server)->stop();
class Server {
 public:
  struct Options {
    const config::Config& config;
    base::Env& env;
    const base::Clock& clock;
    base::Logger& logger;
    std::uint64_t seed = 0;
    /// Called once if the member can no longer trust its disk. The error has already been logged; end the process at once.
    std::function<void(const base::Error&)> on_failure;
    /// Called once, when the listeners accept clients. That may be before start() returns.
    std::function<void()> on_serving = {};
    /// Called when another member or an entry of the log says that this member was removed from the cluster. Stop it, and do not
    /// start it again.
    std::function<void()> on_removed = {};
    /// It must be null, because the server always uses sockets (--listen-peer-urls). It remains for older programs.
    Peers* peers = nullptr;
    /// Called before the threads start.
    std::function<void(PeerPort)> on_peer_port = {};
    /// Called within start() when the member begins to wait for others, which may take for ever. `what` says for what, such
    /// as "a majority of the cluster".
    std::function<void(std::string_view what)> on_waiting = {};
    /// Called when the running member needs a new start to repair itself. Pass `finding` to that start. If `at_once` is false, stop()
    /// the server first, but not within this call. Otherwise the member has failed; if the call returns, `on_failure` follows.
    /// Without this function, only a start repairs.
    std::function<void(const std::string& finding, bool at_once)> on_restart = {};
    std::string finding = {};
    /// Called within start() when a repair begins.
    std::function<void()> on_repair = {};
    /// The release of the program, for the log and the metric etcdpp_build_info.
    std::string release = "unknown";
  };
  /// Opens the data directory, repairs it if need be, binds the listeners and starts the member. It serves clients as soon as it has published
  /// itself through the log. The error is a single line that says what to do.
  static base::Result<std::unique_ptr<Server>> start(Options options);
  [[deprecated("use start(Options)")]] static base::Result<std::unique_ptr<Server>> start(
      const config::Config& config, base::Env& env, const base::Clock& clock, base::Logger& logger, std::uint64_t seed,
      std::function<void(const base::Error&)> on_failure);
  /// If stop() was not called, this cancels all calls.
  ~Server();

  /// Accepts no more connections, gives the open calls a moment to finish, ends the loops, and commits everything that
  /// was applied. It can be called again.
  void stop();

  /// The time when the loops of raft and apply last ran. Unless they hang, they run at every heartbeat interval.
  /// Threads: any.
  base::Instant last_turn() const;
  /// A number that grows while the member applies entries, or gets further than before in receiving a database.
  /// Threads: any.
  std::uint64_t progress() const;

 private:
  class Running;
  explicit Server(std::unique_ptr<Running> running);
  std::unique_ptr<Running> running_;
};

}  // namespace etcdpp::server
