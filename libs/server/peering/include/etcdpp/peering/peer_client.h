#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/http_client.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/state/waiters.h>

namespace etcdpp::server {

/// What another member has answered. Its status may be an error.
struct PeerAnswer {
  unsigned status = 0;
  net::HttpHeaders headers{};
  std::string body{};

  /// The first value of this header, or empty.
  std::string header(std::string_view name) const;
  /// Whether it names this cluster, as the answers of members about members, hashes and sums do. Otherwise it may come from a
  /// proxy, or from the next owner of the address.
  bool is_of_cluster(std::uint64_t cluster_id) const;
};

/// Asks other members something over their peer ports. Messages of raft go another way (transport::Transport).
///
/// Threads: ask() from any thread. `done` runs in the I/O thread. Ownership: the thread must outlive the client.
/// Limits: an answer has at most kMostBytes. Each request needs a connection, so only some of them are on their way to one path of
/// one member: kMostAtOnce for each kNearby of the round trip time, so that a distant member gets as many requests in a second as one
/// nearby. They never take more than kMostConnections, or a quarter of the files that the process may open. The others wait in
/// line. Each waiter is an open RPC of a client, or a periodic check.
class PeerClient {
 public:
  static constexpr std::size_t kMostBytes = 64u << 20;
  static constexpr std::size_t kMostAtOnce = 128;
  static constexpr base::Duration kNearby = std::chrono::milliseconds(16);
  static constexpr std::size_t kMostConnections = 4096;

  /// Without `tls`, https and unixs URLs cannot be reached. `source_address` is for net::HttpClient::connect_from().
  PeerClient(net::IoThread& thread, std::shared_ptr<net::Tls> tls, std::string source_address);
  /// stop() must have been called if the thread still runs.
  ~PeerClient();

  /// Sends the request to the first of these URLs. If nobody answers there, the next one is asked, and so on. `done` gets the first
  /// answer, or the last error, after `patience` for each URL at the latest. A request also fails if it waits that long in line.
  /// `round_trip` is the measured time to that member, or zero.
  void ask(std::vector<std::string> urls, net::OutgoingRequest request, base::Duration patience, Done<PeerAnswer> done, base::Duration round_trip = {});
  /// Ends all requests with an error. Call it while the thread still runs, but not in it.
  void stop();

 private:
  class Question;
  using QuestionList = std::list<std::unique_ptr<Question>>;
  /// The requests for one path of one member.
  struct Line {
    QuestionList sent;
    QuestionList waiting;
    std::size_t most_sent = kMostAtOnce;
  };
  using Lines = std::map<std::string, Line>;

  /// Sends the waiting requests for which there is room, and erases an empty line.
  void advance(Lines::iterator line);

  net::IoThread& thread_;
  const std::size_t most_connections_;
  // Only the thread uses these.
  std::optional<net::HttpClient> client_;
  Lines lines_;
};

}  // namespace etcdpp::server
