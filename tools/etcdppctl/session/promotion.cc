#include "promotion.h"

#include <algorithm>
#include <optional>
#include <thread>

#include "cluster_survey.h"
#include "printed_command.h"
#include "session.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

constexpr auto kBetweenPromotions = std::chrono::milliseconds(250);
constexpr auto kLongestOutage = std::chrono::minutes(1);

using Promoted = std::optional<etcdserverpb::MemberPromoteResponse>;

/// Returns nothing while the learner is not ready.
base::Result<Promoted> try_promotion(client::Client& client, std::uint64_t id, const client::CallOptions& how) {
  etcdserverpb::MemberListRequest question;
  question.set_linearizable(true);
  ETCDPP_ASSIGN(const auto list, client.member_list(question, how));
  const auto learner = std::ranges::find(list.members(), id, &etcdserverpb::Member::id);
  if (learner == list.members().end()) return base::Error(client::StatusCode::kNotFound, "it has been removed");
  // An earlier call may have succeeded without an answer.
  if (!learner->islearner()) {
    etcdserverpb::MemberPromoteResponse response;
    *response.mutable_header() = list.header();
    *response.mutable_members() = list.members();
    return Promoted(std::move(response));
  }
  // It gets its name when it has applied the whole log once. The leader asks only for nine tenths.
  if (learner->name().empty()) return Promoted();
  etcdserverpb::MemberPromoteRequest request;
  request.set_id(id);
  auto response = client.member_promote(request, how);
  if (response) return Promoted(std::move(*response));
  if (client::description(response.error()).contains("in sync with leader")) return Promoted();
  return response.error();
}

}  // namespace

Outcome<etcdserverpb::MemberPromoteResponse> promote_when_ready(Session& session, std::uint64_t id) {
  std::unique_ptr<client::Client> client;
  std::string trouble;
  for (auto well_at = std::chrono::steady_clock::now(); std::chrono::steady_clock::now() - well_at < kLongestOutage;
       std::this_thread::sleep_for(kBetweenPromotions)) {
    if (!client) {
      // The given endpoints may include the learner, and only the leader promotes for a user without a token.
      const auto report = ClusterSurvey(session).ask(session.short_call());
      if (!report) return std::unexpected(report.error());
      trouble = "no member that has a leader serves";
      if (report->serving_endpoints(id).empty()) continue;
      auto opened = serving_client(session, *report, id);
      if (!opened) return std::unexpected(opened.error());
      client = std::move(*opened);
    }
    auto promoted = try_promotion(*client, id, session.short_call());
    if (promoted && *promoted) return std::move(**promoted);
    if (promoted) {
      well_at = std::chrono::steady_clock::now();
      continue;
    }
    trouble = client::description(promoted.error());
    if (promoted.error().code == client::StatusCode::kNotFound)
      return fail(kError, "the learner " + hex(id) + " is not promoted: " + trouble);
    client.reset();
  }
  return fail(kError, "the learner is added, but not promoted: " + trouble + "; promote it with `" +
                          printed_command(session).word("member").word("promote").word(hex(id)).text() + "`");
}

}  // namespace etcdpp::ctl
