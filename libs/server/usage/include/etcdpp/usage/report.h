#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace etcdpp::usage {

/// The name of a client. Clients choose `user` and `agent`, so escape them before they are shown.
struct Client {
  /// "10.0.0.7:51234" for an open connection. Without a port, it stands for the closed and the light connections of
  /// that host. It is empty for the sum of all clients that have no row of their own.
  std::string address{};
  std::string user{};    ///< The user, or else the common name of the certificate.
  std::string agent{};   ///< The header user-agent.
  std::string member{};  ///< The name of the member that it is connected to. Whoever asks a member fills this in.

  auto operator<=>(const Client&) const = default;
  /// Printable text for a sentence: `10.0.0.7:51234 (user alice, grpc-go/1.71.0)`.
  std::string text() const;
};
/// Never null.
using ClientRef = std::shared_ptr<const Client>;

/// What a client does. In a Report, `watchers` and `leases` are present numbers, and all others are per second.
struct Counts {
  double calls = 0;           ///< Calls, and requests within streams.
  double received_bytes = 0;  ///< From the client, as protobuf messages.
  double sent_bytes = 0;      ///< To the client.
  double keys_read = 0;       ///< By ranges outside of transactions.
  double writes = 0;          ///< Requested puts and deletions.
  double events = 0;
  double wait_seconds = 0;  ///< In the queues for writes and long reads. Per second, it is the mean queue length.
  double refusals = 0;      ///< Calls that ended with "too many requests".
  double watchers = 0;
  double leases = 0;

  /// A rough measure of the cost for the member, by which clients are ranked.
  double weight() const { return traffic_weight() + watchers + leases; }
  double traffic_weight() const;
};
/// All fields of Counts. Their order is part of the protocol.
inline constexpr std::array kCounters = {
    &Counts::calls,  &Counts::received_bytes, &Counts::sent_bytes, &Counts::keys_read, &Counts::writes,
    &Counts::events, &Counts::wait_seconds,   &Counts::refusals,   &Counts::watchers,  &Counts::leases};

struct ClientRow {
  ClientRef client;
  Counts counts{};
};

/// A number of reads, writes, events or watchers, and their bytes.
struct Traffic {
  double count = 0;
  double bytes = 0;

  /// See Counts::weight().
  double weight() const;
};

/// The traffic of the keys that begin with `prefix`, apart from what is counted under a longer prefix.
struct PrefixRow {
  struct Share {
    ClientRef client;
    Traffic traffic{};
  };
  std::string prefix;  ///< Any bytes. It may be empty.
  Traffic traffic{};
  std::vector<Share> clients{};  ///< The few heaviest, the heaviest first. Never empty.
};

/// A lease that exists, and the client that has last granted or renewed it.
struct LeaseSample {
  std::int64_t id = 0;
  ClientRef client;
  std::uint64_t age_ms = 0;  ///< The time since that grant or renewal.
  std::uint32_t weight = 1;  ///< The number of leases that this sample stands for.
};

/// Who has used a member or a cluster lately, and for which keys. Each list has its heaviest row first.
struct Report {
  /// The rates are means over this time. It is shorter than requested if the member has just started.
  double window_seconds = 0;
  /// For how much of that time calls have waited long or were refused, in the I/O thread where it was worst.
  double congested_seconds = 0;
  bool incomplete = false;  ///< An I/O thread has not answered in time, so its clients are missing.
  std::vector<ClientRow> clients{};
  std::vector<PrefixRow> reads{};     ///< Per second. The bytes are those of the responses.
  std::vector<PrefixRow> writes{};    ///< Per second. The bytes are those of keys and values.
  std::vector<PrefixRow> events{};    ///< Per second, as sent to watchers.
  std::vector<PrefixRow> watchers{};  ///< Present numbers, without bytes.
  std::vector<LeaseSample> leases{};  ///< combine() turns these into Counts::leases.

  /// Whether waits or refusals have lasted long enough to tell the operator.
  bool congested() const { return congested_seconds >= 5; }
  /// The sum over all clients.
  Counts total() const;
  /// The named client with the most traffic, whatever it holds. It may be null.
  const ClientRow* busiest_client() const;
  /// The heaviest row of `reads`, `writes` and `events`. It may be null.
  const PrefixRow* busiest_prefix() const;
};
/// All lists of prefixes in a Report.
inline constexpr std::array kPrefixLists = {&Report::reads, &Report::writes, &Report::events, &Report::watchers};

/// Adds up the reports of several threads or members. A lease that several of them know counts once.
Report combine(std::vector<Report> parts);

}  // namespace etcdpp::usage
