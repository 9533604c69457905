#pragma once

#include <string_view>
#include <vector>

#include <etcdpp/audit/log.h>
#include <etcdpp/audit/record.h>
#include <etcdpp/base/clock.h>

#include <etcdpp/api/call/call_witness.h>

namespace etcdpp::server {

/// Decides which calls get a line in the audit log: writes, administrative calls and logins with any result, and other
/// calls if they are refused for their credentials or rights. A call of Lock or Election has one line, and the requests
/// that the member makes for it have none.
///
/// Threads: the I/O threads. Ownership: `log` and `clock` must outlive all calls.
class Auditor final : public CallWitness {
 public:
  Auditor(audit::Log& log, const base::Clock& clock);

  net::CallRef on_call(net::CallRef call, const Policy& policy, const Caller& caller, std::string_view request,
                       bool local) override;
  void on_refused(const net::GrpcCall& call, const Policy& policy, const Caller& caller, std::string_view request,
                  const net::Status& status) override;

 private:
  audit::Record record_of(const net::GrpcCall& call, const Policy& policy, const Caller& caller,
                          std::string_view request) const;

  audit::Log& log_;
  const base::Clock& clock_;
  std::vector<audit::SubjectReader> readers_;  // in the order of kPolicies
};

}  // namespace etcdpp::server
