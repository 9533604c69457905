#include "client.h"

#include <algorithm>
#include <thread>
#include <utility>

#include <etcdpp/objects/errc.h>

#include "answers.h"

namespace etcdpp::objects {
namespace {

constexpr base::Duration kFirstPause = std::chrono::milliseconds(100);
constexpr base::Duration kMaxPause = std::chrono::seconds(20);
constexpr base::Duration kOutagePause = std::chrono::seconds(2);

std::string region_named_by(const Answer& answer) {
  const std::string header = answer.response.header("x-amz-bucket-region");
  // MinIO names its region in every error.
  const bool is_about_region = answer.document["Code"].text == "AuthorizationHeaderMalformed";
  return header.empty() && is_about_region ? answer.document["Region"].text : header;
}

bool may_have_expired(const Answer& answer) {
  const std::string& code = answer.document["Code"].text;
  // An object in cold storage also gives status 403.
  if (code == "InvalidObjectState") return false;
  return answer.response.status == 403 || code == "ExpiredToken" || code == "InvalidToken" ||
         code == "InvalidTokenId" || code == "TokenRefreshRequired";
}

}  // namespace

BucketClient::BucketClient(std::string bucket, Settings settings, std::unique_ptr<Http> http, StoreOptions options)
    : bucket_(std::move(bucket)),
      settings_(std::move(settings)),
      options_(std::move(options)),
      http_(std::move(http)),
      router_(settings_.s3_variant, settings_, options_, *http_),
      credentials_(settings_.rules, settings_, options_, *http_),
      basic_credentials_(Rules::kBasic, settings_, options_, *http_) {}

std::unique_ptr<BucketClient> BucketClient::clone(std::function<bool()> cancelled) const {
  StoreOptions own = options_;
  own.cancelled = std::move(cancelled);
  auto copy = std::make_unique<BucketClient>(bucket_, settings_, make_http(settings_.ca_bundle), std::move(own));
  copy->router_.copy_route(router_);
  copy->credentials_.copy_cache(credentials_);
  copy->basic_credentials_.copy_cache(basic_credentials_);
  copy->availability_ = availability_;
  copy->uses_basic_ = uses_basic_;
  copy->warned_of_basic_ = warned_of_basic_;
  return copy;
}

base::Result<Answer> BucketClient::call(const Request& request) {
  for (unsigned failures = 1;; ++failures) {
    auto answer = attempt(request);
    if (answer) return answer;
    ETCDPP_TRY(pause_after(answer.error(), failures));
  }
}

base::Result<Answer> BucketClient::attempt(const Request& request) {
  auto answer = send_authorized(request);
  // The errors of a receiver are not about the request.
  if (answer || answer.error().code.category() != make_error_code(Errc::kRefused).category()) return answer;
  const auto listed = request.query.find("prefix");
  const std::string what = listed != request.query.end() ? "listing " + address(listed->second)
                                                         : request.method + ' ' + address(request.key);
  const std::string& why = answer.error().context;
  return base::Error(answer.error().code,
                     what + " at " + endpoint(settings_.s3_variant).url() + (why.empty() ? "" : ": " + why));
}

base::Result<Answer> BucketClient::send_authorized(const Request& request) {
  CredentialSource& usual = uses_basic_ ? basic_credentials_ : credentials_;
  CredentialSource& other = uses_basic_ ? credentials_ : basic_credentials_;
  bool denied = false;
  auto first = send_corrected(request, usual, denied);
  if (!denied || first.error().code == Errc::kCancelled) return first;
  if (const auto tried = usual.plan(), untried = other.plan(); !untried || (tried && *tried == *untried)) return first;

  auto second = send_corrected(request, other, denied);
  if (denied && second.error().code != Errc::kUnavailable) return first;
  if (!second) return second;
  uses_basic_ = !uses_basic_;
  if (!std::exchange(warned_of_basic_, true))
    options_.warn(
        "falling back to the plain keys or the web identity, because the credentials that AWS's tools would choose "
        "failed: " +
        first.error().context);
  return second;
}

base::Result<Answer> BucketClient::send_corrected(const Request& request, CredentialSource& source, bool& denied) {
  denied = true;
  ETCDPP_ASSIGN(Credentials credentials, source.get(clock_.wall_milliseconds()));
  for (bool moved = false, renewed = false;;) {
    denied = false;
    Answer answer;
    ETCDPP_ASSIGN(answer.response, send(request, credentials));
    answer.document = parse_xml(answer.response.body).value_or(XmlElement());
    if (answer.document.name == "Error" || answer.response.status == 503) availability_->note_server();
    if (answer.response.succeeded() && answer.document.name != "Error") {
      if (request.document.empty() || answer.document.name == request.document ||
          !answer.document[request.field].text.empty())
        return answer;
      return base::Error(Errc::kUnavailable, "the response is incomplete, or not from an S3 server");
    }
    if (const std::string region = region_named_by(answer);
        is_region(region) && region != settings_.region && !std::exchange(moved, true)) {
      settings_.region = region;
      continue;
    }
    denied = may_have_expired(answer);
    if (denied && !std::exchange(renewed, true)) {
      source.renew_soon();
      ETCDPP_ASSIGN(const Credentials newest, source.get(clock_.wall_milliseconds()));
      if (std::exchange(credentials, newest) != newest) continue;
    }
    return error_of_answer(answer.response.status, answer.document, {credentials.secret, credentials.session_token});
  }
}

base::Result<Response> BucketClient::send(const Request& request, const Credentials& credentials) {
  return router_.send([this](EndpointVariant variant) { return endpoint(variant); },
                      [&](const Endpoint& server) { return signed_call(request, credentials, server); }, clock_.now());
}

HttpCall BucketClient::signed_call(const Request& request, const Credentials& credentials,
                                   const Endpoint& server) const {
  std::string path = server.path;
  if (!request.key.empty() || path.empty()) path += '/' + uri_encoded(request.key, "/");
  const std::string query = query_text(request.query);
  Headers headers = request.headers;
  headers["host"] = server.authority;
  // A bucket with Object Lock demands it, and some servers check no other hash.
  if (request.method == "PUT")
    if (std::string md5 = content_md5(request.body.view()); !md5.empty()) headers["content-md5"] = std::move(md5);
  sign({request.method, path, query, request.body.view()}, credentials, settings_.region, clock_.wall_milliseconds(),
       headers);
  headers["user-agent"] = "etcdpp";
  return {.server = server,
          .method = request.method,
          .target = query.empty() ? path : path + '?' + query,
          .headers = std::move(headers),
          .body = request.body,
          .receiver = request.receiver,
          .cancelled = request.cancelled ? request.cancelled : options_.cancelled};
}

base::Result<> BucketClient::pause_after(const base::Error& error, unsigned failures) {
  if (error.code != Errc::kUnavailable) return error;
  if (failures >= settings_.attempts)
    return base::Error(error.code,
                       error.context + (failures > 1 ? " (" + std::to_string(failures) + " attempts)" : ""));
  return back_off(std::min<base::Duration>(kFirstPause * (1 << std::min(failures - 1, 16u)), kMaxPause), error);
}

base::Result<> BucketClient::pause_in_outage(const base::Error& error) {
  if (error.code != Errc::kUnavailable) return error;
  ETCDPP_TRY(availability_->keep_waiting(error, options_, clock_.now()));
  return back_off(kOutagePause, error);
}

base::Result<> BucketClient::back_off(base::Duration max, const base::Error& error) {
  // Half of the pause is random, so that the clients of a busy server do not all return together.
  const base::Duration half = max / 2;
  const base::Instant end = clock_.now() + half + base::Duration(random_.below(half.count()));
  while (clock_.now() < end) {
    if (options_.cancelled()) return base::Error(Errc::kCancelled, error.context);
    std::this_thread::sleep_for(std::min(kCancelCheck, end - clock_.now()));
  }
  return {};
}

}  // namespace etcdpp::objects
