#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/audit/subject.h>

namespace etcdpp::audit {

/// One call, as the audit log tells it. docs/operations/security.md explains the fields of its line.
struct Record {
  std::int64_t wall_milliseconds = 0;
  std::string user;
  std::string common_name;
  std::string address;
  std::string_view method;  ///< a constant
  Subject subject;

  std::int64_t revision = 0;
  std::optional<bool> succeeded;  ///< of a transaction
  std::int64_t granted_lease = 0;
  std::string_view result;  ///< the name of a gRPC status code; a constant
  std::string error;

  /// Takes revision, `succeeded` and the granted lease from an answer of the method. Its first 64 bytes are enough.
  void note_answer(std::string_view answer);

  /// One JSON object and a line feed. Whatever bytes a client has chosen, they stay within their string.
  std::string line() const;
};

}  // namespace etcdpp::audit
