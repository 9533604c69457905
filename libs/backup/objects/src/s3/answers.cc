#include "answers.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/rfc3339.h>
#include <etcdpp/objects/errc.h>

#include "addresses.h"

namespace etcdpp::objects {
namespace {

constexpr std::size_t kMaxReasonBytes = 400;

/// The first five mean that the request was damaged or delayed on its way. The others may also come with status 200.
constexpr std::array<std::string_view, 10> kTransientCodes{
    "BadDigest",     "XAmzContentSHA256Mismatch", "IncompleteBody",     "RequestTimeout", "IDPCommunicationError",
    "InternalError", "OperationAborted",          "ServiceUnavailable", "SlowDown",       "Throttling"};

Errc kind_of_refusal(unsigned status, const std::string& code) {
  if (code == "NoSuchKey" || code == "NoSuchVersion" || code == "NoSuchUpload") return Errc::kNotFound;
  if (status == 412) return Errc::kChanged;
  if (status == 408 || status == 429 || (status >= 500 && status != 501)) return Errc::kUnavailable;
  return std::ranges::find(kTransientCodes, code) != kTransientCodes.end() ? Errc::kUnavailable : Errc::kRefused;
}

std::string advice_on(const std::string& code) {
  if (code == "NoSuchBucket") return "; create the bucket, or check its name";
  if (code == "InvalidAccessKeyId" || code == "SignatureDoesNotMatch") return "; check the key and its secret";
  if (code == "ExpiredToken") return "; renew the credentials";
  if (code == "AccessDenied") return "; check what the policy allows these credentials";
  if (code == "InvalidObjectState") return "; restore the object from cold storage first";
  if (code == "RequestTimeTooSkewed") return "; set the clock of this machine";
  if (code == "PermanentRedirect" || code == "AuthorizationHeaderMalformed") return "; check AWS_REGION";
  return "";
}

std::string without_secrets(std::string text, const std::vector<std::string>& secrets) {
  constexpr std::string_view kHidden = "***";
  for (const std::string& secret : secrets) {
    if (secret.empty()) continue;
    for (const std::string& form : {secret, uri_encoded(secret)})
      for (std::size_t at = 0; (at = text.find(form, at)) < kMaxReasonBytes; at += kHidden.size())
        text.replace(at, form.size(), kHidden);
  }
  return text;
}

}  // namespace

base::Error error_of_answer(unsigned status, const XmlElement& document, const std::vector<std::string>& secrets) {
  // STS has one more element around it. Other fields are not shown, because they repeat the request with its token.
  const XmlElement& error = document.name == "ErrorResponse" ? document["Error"] : document;
  const std::string& code = error["Code"].text;
  std::string reason = without_secrets(code + ": " + error["Message"].text, secrets).substr(0, kMaxReasonBytes);
  if (reason.ends_with('.')) reason.pop_back();
  const std::string said = code.empty() ? "" : ", " + base::printable(reason) + advice_on(code);
  return {kind_of_refusal(status, code), "status " + std::to_string(status) + said};
}

std::optional<ListPage> read_list_page(const XmlElement& document) {
  ListPage page;
  // Not every server encodes the keys when it is asked to.
  const bool encoded = document["EncodingType"].text == "url";
  const auto key_in = [encoded](const XmlElement& field) {
    return encoded ? uri_decoded(field.text) : std::optional(field.text);
  };
  for (const XmlElement& entry : document.children) {
    if (entry.name != "Contents" && entry.name != "Version") continue;
    const auto key = key_in(entry["Key"]);
    const auto size = parse_size(entry["Size"].text);
    if (!key || !size) return std::nullopt;
    const Object object{*key, *size, base::parse_rfc3339(entry["LastModified"].text)};
    page.objects.push_back({object, entry.name == "Version" ? entry["VersionId"].text : ""});
  }
  if (document["IsTruncated"].text != "true") return page;
  page.next = {{"continuation-token", document["NextContinuationToken"].text},
               {"key-marker", key_in(document["NextKeyMarker"]).value_or("")},
               {"version-id-marker", document["NextVersionIdMarker"].text}};
  std::erase_if(page.next, [](const auto& parameter) { return parameter.second.empty(); });
  if (page.next.empty()) return std::nullopt;
  return page;
}

std::optional<std::uint64_t> parse_size(std::string_view text) {
  std::uint64_t size = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), size);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return size;
}

}  // namespace etcdpp::objects
