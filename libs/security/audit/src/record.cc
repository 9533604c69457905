#include <etcdpp/audit/record.h>

#include <string>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/rfc3339.h>
#include <etcdpp/proto/wire.h>

#include "json_text.h"

namespace etcdpp::audit {

void Record::note_answer(std::string_view answer) {
  constexpr unsigned kHeader = 1, kRevisionOfHeader = 3, kSucceededOrLease = 2;
  const bool txn = method.ends_with("/Txn");
  if (txn) succeeded = false;
  for (proto::WireReader field(answer); field.next() && field.number() <= kSucceededOrLease;) {
    if (field.number() == kHeader && field.is_bytes()) {
      for (proto::WireReader header(field.bytes()); header.next();)
        if (header.number() == kRevisionOfHeader) revision = static_cast<std::int64_t>(header.varint());
    } else if (txn) {
      succeeded = field.varint() != 0;
    } else if (method.ends_with("/LeaseGrant")) {
      granted_lease = static_cast<std::int64_t>(field.varint());
    }
  }
}

std::string Record::line() const {
  std::string out = R"({"time":")" + base::rfc3339(wall_milliseconds) + '"';
  const auto add = [&out](std::string_view name, const std::string& json) {
    out.append(",\"").append(name).append("\":").append(json);
  };
  add("user", json_text(user));
  add("cn", json_text(common_name));
  add("address", json_text(address));
  add("method", json_text(method));
  add("keys", '[' + subject.keys + ']');
  if (subject.more_keys > 0) add("more_keys", std::to_string(subject.more_keys));
  if (!subject.arguments.empty()) add("arguments", '{' + subject.arguments + '}');
  if (succeeded) add("succeeded", *succeeded ? "true" : "false");
  if (granted_lease != 0) add("lease", json_text(base::hex(static_cast<std::uint64_t>(granted_lease))));
  add("revision", std::to_string(revision));
  add("result", json_text(result));
  if (!error.empty()) add("error", json_text(error));
  out += "}\n";
  return out;
}

}  // namespace etcdpp::audit
