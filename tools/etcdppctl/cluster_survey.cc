#include "cluster_survey.h"

#include <thread>
#include <utility>
#include <vector>

#include "go_text.h"
#include "session.h"

namespace etcdpp::ctl {

namespace pb = etcdserverpb;

namespace {

void ask_status(MemberAnswer& answer, client::Client& client, client::CallOptions how) {
  const auto started = std::chrono::steady_clock::now();
  auto status = client.status({}, how);
  answer.took = std::chrono::steady_clock::now() - started;
  answer.hidden = status && status->header().member_id() != answer.member.id();
  if (!status) answer.error = client::description(status.error());
  else if (answer.hidden) answer.error = "member " + hex(status->header().member_id()) + " answers in its place";
  else answer.status = std::move(*status);
}

}  // namespace

Outcome<ClusterReport> ClusterSurvey::ask(client::CallOptions how) {
  auto client = session_.client();
  if (!client) return std::unexpected(client.error());
  // Any member may answer, also while there is no leader.
  auto members = (*client)->member_list({}, how);
  // A learner does not answer this question.
  if (!members && client::description(members.error()).contains("learner")) {
    for (const std::string& endpoint : (**client).options().endpoints) {
      if (const auto one = session_.client_of(endpoint)) members = (*one)->member_list({}, how);
      if (members) break;
    }
  }
  if (!members) return failed(members.error());
  ClusterReport report{.cluster_id = members->header().cluster_id()};
  for (pb::Member& member : *members->mutable_members()) {
    std::string endpoint = member.clienturls().empty() ? "" : member.clienturls(0);
    report.members.push_back({.member = std::move(member), .endpoint = std::move(endpoint)});
  }
  std::vector<std::jthread> threads;
  for (MemberAnswer& answer : report.members) {
    if (answer.endpoint.empty()) {
      answer.error = "it advertises no client URL";
      continue;
    }
    auto& of_member = clients_[answer.endpoint];
    if (!of_member) {
      auto opened = session_.client_of(answer.endpoint);
      if (!opened) {
        answer.error = client::description(opened.error());
        continue;
      }
      of_member = std::move(*opened);
    }
    threads.emplace_back([&answer, how, &client = *of_member] { ask_status(answer, client, how); });
  }
  threads.clear();
  return report;
}

void ClusterSurvey::ask_for_alarms(ClusterReport& report, client::CallOptions how) {
  auto client = session_.client();
  if (!client) return;
  // The client of all endpoints may reach a learner.
  for (const MemberAnswer& answer : report.members)
    if (answer.role() == "leader") client = clients_.at(answer.endpoint).get();
  pb::AlarmRequest list;
  list.set_action(pb::AlarmRequest::GET);
  if (auto alarms = (*client)->alarm(list, how)) report.alarms.assign(alarms->alarms().begin(), alarms->alarms().end());
}

Outcome<ClusterReport> survey_cluster(Session& session) {
  ClusterSurvey survey(session);
  auto report = survey.ask(session.short_call());
  if (report) survey.ask_for_alarms(*report, session.short_call());
  return report;
}

}  // namespace etcdpp::ctl
