#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/shell_command.h>

#include <etcdserverpb/rpc.pb.h>

#include "probes/page_facts.h"

namespace etcdpp::ctl {

/// What has come from one address, or why nothing has.
struct EndpointAnswer {
  std::string endpoint;
  std::optional<etcdserverpb::StatusResponse> status{};
  std::optional<etcdserverpb::MemberListResponse> members{};  ///< A learner does not tell them.
  std::string error{};
  std::chrono::nanoseconds took{};
};

/// What a member has answered, or why it has not.
struct MemberAnswer {
  etcdserverpb::Member member;
  std::string endpoint;  ///< that was asked; empty if the member advertises none
  std::optional<etcdserverpb::StatusResponse> status{};
  /// With a status: why the member had to be asked at a given endpoint, and not at the one that it advertises.
  std::string error{};
  std::chrono::nanoseconds took{};
  /// Another member answers at its endpoint, so nobody knows whether this one runs.
  bool hidden = false;
  /// The members that this one knows, and whether they are learners.
  std::optional<std::map<std::uint64_t, bool>> known_members{};

  // ClusterSurvey::examine() adds the following.
  PageFacts page{};
  /// Empty if a linearizable read has succeeded, which proves that a majority is there.
  std::optional<std::string> read_error{};
  /// Of the same revision for all members.
  std::optional<etcdserverpb::HashKVResponse> hash{};
  /// Two answers had the same applied index and revision, so these belong together.
  bool steady = false;

  /// "leader", "follower", "learner", "no leader", "diverged", "not started", "unknown" or "no answer".
  std::string role() const;
  /// The name, or "Member " and the id.
  std::string title() const;
  /// It has found that its data differ from those of a majority, and refuses clients.
  bool diverged() const;
  /// It votes, and nothing is known that would keep it from carrying out a command.
  bool serves() const;
};

/// Something that is wrong with a cluster or soon will be, in whole sentences, and the commands that fix it. They can
/// run as they are, in the cluster's present state.
struct Problem {
  std::string what;
  std::vector<std::string> commands{};
};

/// The members whose keys are not those of the others.
struct Dissent {
  std::vector<std::uint64_t> outvoted{};  ///< A majority agrees against each of these.
  bool undecided = false;                 ///< Members differ, and no majority of them is equal.
};

/// The whole cluster at a glance, as `status` shows it. Its functions are pure: the same answers give the same results.
struct ClusterReport {
  std::uint64_t cluster_id = 0;
  /// Empty if no endpoint has told the members.
  std::vector<MemberAnswer> members{};
  std::vector<etcdserverpb::AlarmMember> alarms{};
  /// The endpoints that the user has given.
  std::vector<EndpointAnswer> given{};
  /// What could not be checked, in whole sentences.
  std::vector<std::string> notes{};
  std::int64_t now_seconds = 0;  ///< since 1970
  /// The name of this program.
  std::string program = "etcdppctl";
  /// Begins a command for these endpoints, or for the given ones if the list is empty (printed_command()).
  std::function<base::ShellCommand(const std::vector<std::string>& endpoints)> command_at =
      [](const std::vector<std::string>&) { return base::ShellCommand("etcdppctl"); };

  /// The members, or else the given endpoints in their place.
  std::vector<MemberAnswer> lines() const;
  /// The columns kReportHeadings, a row for each of the lines().
  std::vector<std::vector<std::string>> rows() const;
  const MemberAnswer* find(std::uint64_t id) const;
  std::size_t voters() const;
  /// The voters that answer, without `left_out`.
  std::size_t answering_voters(std::uint64_t left_out = 0) const;
  /// The leader of the highest term that any member knows, or 0.
  std::uint64_t leader() const;
  Dissent dissent() const;
  /// Whether all voting members have told hashes that can be compared.
  bool hashes_compared() const;
  /// Whether the answers contradict each other in a way that may be over in a moment, as during an election.
  bool unsettled() const;

  /// The endpoints of the members that serve, but for `left_out`. The leader comes first.
  std::vector<std::string> serving_endpoints(std::uint64_t left_out = 0) const;
  /// Begins a command that reaches only such members: with the given endpoints if they do, otherwise with theirs.
  base::ShellCommand command(std::uint64_t left_out = 0) const;

  // cluster_problems.cc has the following functions.

  /// The most urgent ones first.
  std::vector<Problem> problems() const;
  /// The first of them, if nobody can write for lack of a majority or a leader, or if no member was found.
  std::optional<Problem> standstill() const;
  /// Why `make-room` or `member replace` cannot do its work now, if it cannot.
  std::optional<std::string> obstacle_to_room() const;
  std::optional<std::string> obstacle_to_replacement(const MemberAnswer& lost) const;
};

inline const std::vector<std::string> kReportHeadings{"NAME", "ID", "CLIENT ADDRS", "ROLE", "VERSION", "DB SIZE", "IN USE", "RAFT INDEX", "ANSWERED IN", "PROGRAM"};

/// The notes, and the problems as numbered paragraphs, each followed by its commands. If there are none, it says so.
std::string problems_text(const ClusterReport& report);

/// The alarm in one of the errors of a StatusResponse, such as "memberID:7 alarm:NOSPACE".
std::optional<etcdserverpb::AlarmMember> alarm_in(const std::string& error);

/// Whether a member has the alarm NOSPACE because its disk is full. Its database is far below the quota in that case.
bool has_full_disk(const MemberAnswer& answer);
/// Whether this is the error with which etcdppd tells in its status that its disk or those of a majority are full.
bool is_about_room(const std::string& error);
/// That error, without the name of the program.
std::optional<std::string> lack_of_room(const etcdserverpb::StatusResponse& status);
/// Whether it says that no majority has room.
bool refuses_puts(const etcdserverpb::StatusResponse& status);
/// The size that counts against the quota after `make-room`, which cannot defragment a learner. etcdpp counts only the
/// part that is in use, and etcd the whole file.
std::int64_t size_of_learner(const MemberAnswer& answer, const etcdserverpb::StatusResponse& status);

/// A size from a server's answer, such as "25 MB". A negative size counts as 0.
std::string size_text(std::int64_t bytes);

/// The part of the quota from which on the operator should act.
inline constexpr double kNearlyFull = 0.8;
/// A part of the error in the status of a member that has diverged.
inline constexpr const char* kDivergedError = "the data of this member differ";

}  // namespace etcdpp::ctl
