#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace etcdpp::ctl {

/// How many requests of one kind a member has answered, and how long they took together.
struct RequestTotals {
  double count = 0;
  double seconds = 0;
};

/// What a member has done since its start, from its page /metrics. The difference between two of them is its present load.
struct MemberLoad {
  double requests = 0;  ///< answered calls, without streams
  double failed = 0;    ///< those that failed because of the server, as etcd's official alerts count them
  /// Reads and writes that took longer than 128 ms, a bound of their histogram. Members before 3.7 do not tell it.
  std::optional<double> slow{};
  double syncs = 0;  ///< of the log
  double sync_seconds = 0;
  /// By the kind of request, such as "Put". Members before 3.7 do not tell them.
  std::map<std::string, RequestTotals> kinds{};
};

/// Reads Prometheus' text format. Lines that it does not understand do not count.
MemberLoad read_load(std::string_view metrics);

}  // namespace etcdpp::ctl
