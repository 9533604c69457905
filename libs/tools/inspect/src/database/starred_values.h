#pragma once

#include <string>

#include <etcdpp/inspect/database/printer.h>
#include <etcdpp/kubernetes/value.h>

namespace etcdpp::inspect::database {

/// What a table shows in the place of a Secret of Kubernetes.
inline std::string stars_for(base::BytesView value) {
  return "*** (" + std::to_string(value.size()) + " bytes; --show-secrets shows them)";
}

/// The field `value` of a key. In a table, a Secret is starred unless the user wants to see it. JSON is for programs,
/// and always has the bytes.
inline Field value_field(Format format, kubernetes::Secrets secrets, base::BytesView key, base::BytesView value) {
  if (format != Format::kJson && secrets == kubernetes::Secrets::kStarred && kubernetes::may_hold_secret(key, value))
    return {"value", Text{stars_for(value)}};
  return {"value", Data{base::Bytes(value)}};
}

/// Whether a row of bucket `key` that cannot be decoded must be starred. Its key and its kind are somewhere in it.
inline bool hides_undecodable(kubernetes::Secrets secrets, base::BytesView row) {
  return secrets == kubernetes::Secrets::kStarred && (row.contains("/secrets/") || row.contains("Secret"));
}

}  // namespace etcdpp::inspect::database
