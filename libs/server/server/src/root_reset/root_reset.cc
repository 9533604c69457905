#include "root_reset.h"

#include <string>

#include <fmt/format.h>

#include <etcdpp/api/call/status_map.h>
#include <etcdpp/audit/record.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/view_auth.h>

namespace etcdpp::server {

RootReset::RootReset(const Basics& basics, const Cluster& cluster, const Storage& storage, base::Executor& home,
                     audit::Log* audit_log, unsigned bcrypt_cost)
    : basics_(basics),
      cluster_(cluster),
      storage_(storage),
      home_(home),
      audit_log_(audit_log),
      bcrypt_cost_(bcrypt_cost),
      requests_(RootRequests::open(basics.config.effective_data_dir())) {
  if (!requests_)
    basics_.logger.warn("`etcdppctl auth reset-root` cannot reach this member",
                        {{"error", requests_.error().message()}});
}

void RootReset::check() {
  if (!requests_ || !requests_->pending() || busy_.exchange(true)) return;
  if (!thread_.start([this] { take_request(); })) busy_ = false;
}

void RootReset::take_request() {
  const auto request = requests_->take();
  if (!request) {
    basics_.logger.warn(
        "ignored and removed a request for a new password of root",
        {{"path", root_request_path(basics_.config.effective_data_dir())}, {"reason", request.error().context}});
  } else if (*request) {
    (*request)->answer(serve((*request)->hash));
  }
  busy_ = false;
}

RootAnswer RootReset::serve(std::string_view hash) {
  using enum RootAnswer::Kind;
  if (!hash.starts_with(fmt::format("$2a${:02}$", bcrypt_cost_))) return {kOtherCost, std::to_string(bcrypt_cost_)};
  if (cluster_.state().diverged) return {kRefused, "its data differ from those of the others; use another member"};
  if (const auto old = cluster_.peer_without_users())
    return {kRefused, "member " + base::hex(*old) + " runs a release without users and roles; upgrade it first"};

  // The plan must be made for the users of now, and this member may lag.
  const base::Result<> current = thread_.await<void>([&](auto done) {
    cluster_.read_indexer().request(std::move(done), home_, basics_.clock.now() + basics_.config.request_timeout());
  });
  if (!current) return {kNotNow, status_of(current.error()).message};
  const std::uint64_t revision = cluster_.state().auth_revision;
  const auto plan = plan_root_reset(auth_of(*storage_.views().current()), hash);
  if (!plan) return {kRefused, "no user has the role root, so all members would refuse the change; restore a snapshot"};

  const auth::Identity sender{plan->sender, plan->sender.empty() ? 0 : revision};
  for (const RootPlan::Step& step : plan->steps) {
    const auto applied = thread_.await<ResponseMessage>(
        [&](auto done) { cluster_.proposer().propose(sender, step.field, step.request, std::move(done), home_); });
    note(*plan, step, applied ? base::Result<>() : applied.error());
    if (applied) continue;
    const net::Status status = status_of(applied.error());
    // Somebody else may have changed the users since the plan was made.
    const bool may_pass = status.code == net::StatusCode::kUnavailable || revision != cluster_.state().auth_revision;
    return {may_pass ? kNotNow : kRefused, status.message};
  }
  return {kDone, plan->user};
}

void RootReset::note(const RootPlan& plan, const RootPlan::Step& step, const base::Result<>& outcome) const {
  const net::Status status = outcome ? net::Status() : status_of(outcome.error());
  audit::Record record;
  record.wall_milliseconds = basics_.clock.wall_milliseconds();
  record.user = plan.sender;
  record.address = "file:" + root_request_path(basics_.config.effective_data_dir());
  record.method = step.method;
  record.subject = audit::SubjectReader(step.method).read(step.request);
  record.revision = outcome ? storage_.views().current()->revision : 0;
  record.result = net::status_code_name(status.code);
  record.error = status.message;
  if (audit_log_ != nullptr) audit_log_->add(record.line());
  basics_.logger.warn("somebody with access to the data directory has run `etcdppctl auth reset-root`",
                      {{"method", record.method}, {"user-name", plan.user}, {"result", record.result}});
}

}  // namespace etcdpp::server
