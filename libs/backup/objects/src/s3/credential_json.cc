#include "credential_json.h"

#include <nlohmann/json.hpp>

#include <etcdpp/base/rfc3339.h>
#include <etcdpp/base/text.h>
#include <etcdpp/objects/errc.h>

#include "text.h"

namespace etcdpp::objects {
namespace {

/// Scripts also print a blank for the "T", and a zone such as "+0000" or "UTC", or none.
std::optional<std::int64_t> parse_expiration(std::string text) {
  constexpr std::size_t kDateSize = 10;
  if (text.size() <= kDateSize) return std::nullopt;
  if (text[kDateSize] == ' ') text[kDateSize] = 'T';
  if (text.ends_with("UTC")) text.resize(text.size() - 3);
  for (const std::string& form : {text, text + 'Z', std::string(text).insert(text.size() - 2, ":")})
    if (const auto time = base::parse_rfc3339(form)) return time;
  return std::nullopt;
}

}  // namespace

base::Result<Credentials> checked_keys(const Credentials& given, const std::string& names) {
  const auto clean = [](const std::string& text) { return std::string(base::trimmed(text)); };
  Credentials keys{clean(given.key_id), clean(given.secret), clean(given.session_token)};
  if (keys.key_id.empty() || keys.secret.empty()) return base::Error(Errc::kBadSettings, names + " are both needed");
  if (!is_visible_ascii(keys.key_id + keys.session_token))
    return base::Error(Errc::kBadSettings, "the key id or the session token has a blank or a control character");
  return keys;
}

base::Result<IssuedCredentials> parse_credential_json(std::string_view text, JsonFormat format) {
  auto document = nlohmann::json::parse(text, nullptr, false);
  if (!document.is_object()) return base::Error(Errc::kBadSettings, "the output is not a JSON object");
  const bool of_process = format == JsonFormat::kProcess;
  if (of_process && document["Version"] != 1)
    return base::Error(Errc::kBadSettings, "only output with \"Version\": 1 is supported");
  const auto field = [&document](const char* name) {
    return document[name].is_string() ? document[name].get<std::string>() : "";
  };
  const Credentials given{field("AccessKeyId"), field("SecretAccessKey"), field(of_process ? "SessionToken" : "Token")};
  ETCDPP_ASSIGN(const Credentials keys, checked_keys(given, "AccessKeyId and SecretAccessKey"));
  const auto expiry = parse_expiration(field("Expiration"));
  if (!expiry && !document["Expiration"].is_null())
    return base::Error(Errc::kBadSettings, "Expiration is not a time such as 2026-03-01T12:00:00Z");
  return IssuedCredentials{keys, expiry};
}

}  // namespace etcdpp::objects
