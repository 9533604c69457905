#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::ctl {

/// What a member has answered, or why it has not.
struct MemberAnswer {
  etcdserverpb::Member member;
  std::string endpoint;  ///< that was asked; empty if the member advertises none
  std::optional<etcdserverpb::StatusResponse> status{};
  std::string error{};
  std::chrono::nanoseconds took{};
  /// Another member answers at its endpoint, so nobody knows whether this one runs.
  bool hidden = false;

  /// "leader", "follower", "learner", "not started", "unknown" or "no answer".
  std::string role() const;
};

/// Something that is wrong with a cluster or soon will be, in whole sentences, and the commands that mend it.
struct Problem {
  std::string what;
  std::vector<std::string> commands{};
};

/// The whole cluster at a glance, as `status` shows it.
struct ClusterReport {
  std::uint64_t cluster_id = 0;
  std::vector<MemberAnswer> members{};
  std::vector<etcdserverpb::AlarmMember> alarms{};

  /// The columns kReportHeadings, a row for each member.
  std::vector<std::vector<std::string>> rows() const;
  /// The most urgent ones first. This is pure: the same answers give the same problems.
  std::vector<Problem> problems() const;
};

inline const std::vector<std::string> kReportHeadings{"NAME", "ID", "CLIENT ADDRS", "ROLE", "VERSION", "DB SIZE", "IN USE", "RAFT INDEX", "ANSWERED IN"};

/// The problems as numbered paragraphs, each followed by its commands. If there are none, it says so.
std::string problems_text(const ClusterReport& report);

/// Whether a member has the alarm NOSPACE because its disk is full. Its database is far below the quota in that case.
bool has_full_disk(const MemberAnswer& answer);

/// A size from a server's answer, such as "25 MB". A negative size counts as 0.
std::string size_text(std::int64_t bytes);

}  // namespace etcdpp::ctl
