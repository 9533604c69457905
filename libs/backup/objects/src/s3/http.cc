#include "http.h"

#include <optional>
#include <utility>

#include <etcdpp/base/logger.h>
#include <etcdpp/base/text.h>
#include <etcdpp/net/http_client.h>
#include <etcdpp/net/tls.h>
#include <etcdpp/objects/errc.h>

#include "text.h"

namespace etcdpp::objects {
namespace {

constexpr std::size_t kMaxResponseBytes = 8u << 20;
constexpr net::ClientTimeouts kBucketTimeouts{
    .connect = std::chrono::seconds(10), .read = std::chrono::seconds(30), .write = std::chrono::seconds(30)};

/// A retry cannot fix these.
bool is_certificate_fault(net::ConnectFault fault) {
  using enum net::ConnectFault;
  return fault == kCertificateExpired || fault == kCertificateUnknownAuthority || fault == kCertificateWrongName ||
         fault == kCertificateWrongUsage || fault == kCertificateNotAllowed || fault == kOwnCertificateRefused;
}

class Reception final : public net::HttpClientHandler {
 public:
  explicit Reception(const Receiver& receiver) : receiver_(receiver) {}

  void on_head(unsigned status, const net::HttpHeaders& headers) override {
    response_.status = status;
    for (const auto& [name, value] : headers) response_.headers.emplace(base::lower_case(name), value);
  }
  void on_body(std::string_view bytes) override {
    if (result) return;
    if (receiver_ && response_.succeeded()) {
      if (const auto taken = receiver_(response_, bytes); !taken) result.emplace(taken.error());
    } else if (response_.body.size() + bytes.size() > kMaxResponseBytes) {
      result.emplace(base::Error(Errc::kUnavailable, "the response is too long"));
    } else {
      response_.body += bytes;
    }
  }
  void on_end() override {
    if (!result) result.emplace(std::move(response_));
  }
  void on_failed(const std::string& why) override {
    if (!result) result.emplace(base::Error(Errc::kUnavailable, why));
  }

  std::optional<base::Result<Response>> result;

 private:
  const Receiver& receiver_;
  Response response_;
};

class SocketHttp final : public Http {
 public:
  explicit SocketHttp(std::string ca_bundle) : ca_bundle_(std::move(ca_bundle)) {}

  base::Result<Response> send(const HttpCall& call) override {
    if (call.server.secure && !secure_) {
      auto tls = net::Tls::load({.trusted = {ca_bundle_, "AWS_CA_BUNDLE"}}, base::null_logger());
      if (!tls) return base::Error(Errc::kBadSettings, tls.error().message());
      secure_.emplace(thread_, *std::move(tls));
    }
    // The loop has stood still since the last request. It must learn the time, and which connections were closed.
    thread_.step({});
    Reception reception(call.receiver);
    net::OutgoingRequest request{.method = call.method,
                                 .target = call.target,
                                 .headers = {call.headers.begin(), call.headers.end()},
                                 .timeouts = kBucketTimeouts};
    if (call.timeout) request.timeouts = {.connect = *call.timeout, .read = *call.timeout, .write = *call.timeout};
    if (call.proxy)
      request.proxy = net::HttpsProxy{call.proxy->server.host(), call.proxy->server.port(), call.proxy->login};
    if (call.body.size() > 0) request.shared.push_back(call.body);
    auto running = (call.server.secure ? *secure_ : plain_).send(call.server.url(), std::move(request), reception);
    while (!reception.result && !call.cancelled()) thread_.step(kCancelCheck);
    if (reception.result && !*reception.result && is_certificate_fault(running->fault()))
      reception.result->error().code = Errc::kBadSettings;
    running.reset();
    // This closes the socket of a request that was given up.
    thread_.step({});
    if (!reception.result) return base::Error(Errc::kCancelled);
    return *std::move(reception.result);
  }

 private:
  const std::string ca_bundle_;
  const base::SystemClock clock_{};
  net::IoThread thread_{0, clock_};
  net::HttpClient plain_{thread_};
  std::optional<net::HttpClient> secure_;
};

}  // namespace

std::string Response::header(const std::string& name) const {
  const auto found = headers.find(name);
  return found != headers.end() ? found->second : "";
}

std::unique_ptr<Http> make_http(const std::string& ca_bundle) {
  return std::make_unique<SocketHttp>(ca_bundle);
}

}  // namespace etcdpp::objects
