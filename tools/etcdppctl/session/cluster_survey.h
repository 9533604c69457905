#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/client/client.h>

#include "probes/shadow_address.h"
#include "reports/cluster_report.h"
#include "system/failure.h"

namespace etcdpp::ctl {

class Session;

/// Asks each given endpoint for the list of all members, and then each member, always all at the same time. Nothing that it asks
/// is written to the log, or needs a majority to be answered, but for a login and the read of examine(). It keeps its connections for the next
/// time. Threads: one.
class ClusterSurvey {
 public:
  explicit ClusterSurvey(Session& session) : session_(session) {}

  /// `how` limits each call, and an endpoint that is silent is waited for once. Such endpoints are in the report, with the reason.
  /// The only errors are those of the flags. The report has its findings, and refers to the session.
  Outcome<ClusterReport> ask(client::CallOptions how);
  /// Like ask(), but it also tries a linearizable read, compares the hashes of small databases, and measures the keys if space
  /// is short. If what it finds may be over in a moment, it asks again after a second.
  Outcome<ClusterReport> examine(client::CallOptions how) { return examine(how, how.timeout); }
  /// Without a `keys_limit`, it does not measure the keys, ask about clients, or wait for pending writes.
  Outcome<ClusterReport> examine(client::CallOptions how, std::optional<std::chrono::milliseconds> keys_limit);
  /// The client through which a member of the last report has told its status.
  client::Client& client_of(const MemberAnswer& answer) { return *lines_.at(answer.url).client; }

 private:
  /// The connection to one address, and its last answer.
  struct Line {
    std::unique_ptr<client::Client> client{};
    std::optional<EndpointAnswer> answer{};
    bool slow = false;  ///< waiting for it has made the other answers old
  };

  ClusterReport gather(client::CallOptions how);
  std::vector<EndpointAnswer> ask_each(const std::vector<std::string>& endpoints, client::CallOptions how);
  /// The list with the client URLs of the shadows that can be found.
  etcdserverpb::MemberListResponse with_shadow_urls(const etcdserverpb::MemberListResponse& list, const std::vector<EndpointAnswer>& given, client::CallOptions how);
  void ask_line(Line& line, client::CallOptions how);
  void ask_without_login(Line& line, client::CallOptions how);
  /// Forgets the answers, but for those of addresses that were waited for in vain.
  void forget_answers();
  void look_closer(ClusterReport& report, client::CallOptions how);
  void ask_about_clients(ClusterReport& report, client::CallOptions how);
  /// Waits until whatever is pending at the members advances, or counts as stalled.
  void confirm_progress(ClusterReport& report) const;
  void measure(ClusterReport& report, std::chrono::milliseconds limit);
  /// The same text for all ways to write one address.
  std::string identity_of(const std::string& endpoint) const;

  Session& session_;
  client::Options options_;
  std::map<std::string, Line> lines_;  // by identity_of()
  std::map<std::uint64_t, ShadowAddress> shadows_;  // by member ID
};

/// The same report, or a failure with the state of each endpoint if none tells the members.
Outcome<ClusterReport> with_members(Outcome<ClusterReport> report);

/// The examined cluster, for a command that needs its members.
Outcome<ClusterReport> survey_members(Session& session);
/// The same, and it takes up to a minute to measure the keys if space is short.
Outcome<ClusterReport> survey_space(Session& session);

/// Like survey_members(), but no member has to read or hash its keys.
Outcome<ClusterReport> ask_members(Session& session);

/// A client of the leader or, if that is `left_out`, of another member that serves. The report must have such a member.
Outcome<std::unique_ptr<client::Client>> serving_client(Session& session, const ClusterReport& report, std::uint64_t left_out = 0);

}  // namespace etcdpp::ctl
