#pragma once

#include <chrono>
#include <optional>
#include <string>

#include <etcdpp/usage/report.h>

namespace etcdpp::client {
class Client;
}

namespace etcdpp::ctl {

/// What a member says about its clients and their prefixes. usage::combine() adds up the reports of several members.
struct UsageAnswer {
  enum class Outcome {
    kFailed,
    kAnswered,
    kUnsupported,  ///< The member is etcd, or an older etcdpp.
    kDenied,       ///< Authentication is on, and the user lacks the role root.
  };
  Outcome outcome = Outcome::kFailed;
  std::optional<usage::Report> report{};  ///< Present with kAnswered.
  std::string error{};                    ///< Otherwise the reason, as a printable clause.
};

/// Calls etcdpp.Usage/Report at the first endpoint of `client`, with its credentials. `member` becomes Client::member.
/// The rates are means over the last `window`, at most an hour, so one call is enough. The member needs no leader.
UsageAnswer ask_usage(client::Client& client, const std::string& member, std::chrono::milliseconds window,
                      std::chrono::milliseconds timeout);

}  // namespace etcdpp::ctl
