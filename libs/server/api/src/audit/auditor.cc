#include <etcdpp/api/audit/auditor.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include <etcdpp/auth/errc.h>

#include <etcdpp/api/call/status_map.h>
#include "witnessed_call.h"

namespace etcdpp::server {
namespace {

/// The text decides, because Lock and Election have one code for all errors.
bool denies_access(const net::Status& status) {
  using enum auth::Errc;
  return !status.ok() &&
         std::ranges::any_of(std::array{kPermissionDenied, kInvalidToken, kUserEmpty, kOldRevision, kUserNotFound},
                             [&status](auth::Errc code) { return status.message == status_of(code).message; });
}

void write_record(audit::Record& record, const net::Status& status, audit::Log& log, const base::Clock& clock) {
  record.wall_milliseconds = clock.wall_milliseconds();
  record.result = net::status_code_name(status.code);
  record.error = status.message;
  log.add(record.line());
}

}  // namespace

Auditor::Auditor(audit::Log& log, const base::Clock& clock) : log_(log), clock_(clock) {
  for (const Policy& policy : kPolicies) readers_.emplace_back(policy.path);
}

net::CallRef Auditor::on_call(net::CallRef call, const Policy& policy, const Caller& caller, std::string_view request,
                              bool local) {
  if (local || (policy.effect == Effect::kRead && policy.need == Need::kNothing)) return call;
  audit::Record record = record_of(*call, policy, caller, request);
  const bool always = policy.effect != Effect::kRead && !record.subject.changes_nothing;
  return witness(std::move(call), always,
                 [&log = log_, &clock = clock_, always, record = std::move(record)](const net::Status& status,
                                                                                    std::string_view answer) mutable {
                   if (!always && !denies_access(status)) return;
                   if (!answer.empty()) record.note_answer(answer);
                   write_record(record, status, log, clock);
                 });
}

void Auditor::on_refused(const net::GrpcCall& call, const Policy& policy, const Caller& caller,
                         std::string_view request, const net::Status& status) {
  audit::Record record = record_of(call, policy, caller, request);
  write_record(record, status, log_, clock_);
}

audit::Record Auditor::record_of(const net::GrpcCall& call, const Policy& policy, const Caller& caller,
                                 std::string_view request) const {
  audit::Record record;
  record.method = policy.path;
  record.subject = readers_[static_cast<std::size_t>(&policy - kPolicies)].read(request);
  record.user = policy.effect == Effect::kLogin ? record.subject.name : caller.user();
  record.address = call.peer();
  if (const net::TlsPeer* const tls = call.connection_tls(); tls && tls->verified)
    record.common_name = tls->common_name;
  return record;
}

}  // namespace etcdpp::server
