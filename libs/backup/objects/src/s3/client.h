#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/random.h>
#include <etcdpp/base/result.h>
#include <etcdpp/objects/store.h>

#include "availability.h"
#include "credentials.h"
#include "http.h"
#include "router.h"
#include "settings.h"
#include "xml.h"

namespace etcdpp::objects {

/// A request to a bucket.
struct Request {
  std::string method;
  /// It is empty for the bucket itself.
  std::string key;
  Query query{};
  Headers headers{};
  net::SharedPiece body = base::SharedBytes();
  /// If set, the response must have this XML root element, because S3 can fail after sending status 200.
  std::string_view document{};
  /// A different root element is accepted if it has this child. Not every server uses AWS's names.
  std::string_view field{};
  Receiver receiver{};
  /// If set, it overrides StoreOptions::cancelled.
  std::function<bool()> cancelled{};
};

struct Answer {
  Response response;
  XmlElement document;
};

/// Signs the requests to one bucket, and retries them. Its errors name the request, the server and its reason.
class BucketClient {
 public:
  BucketClient(std::string bucket, Settings settings, std::unique_ptr<Http> http, StoreOptions options);
  /// See Store::clone().
  std::unique_ptr<BucketClient> clone(std::function<bool()> cancelled) const;

  const StoreOptions& options() const { return options_; }
  std::string address(const std::string& key) const { return std::string(kBucketScheme) + bucket_ + '/' + key; }
  /// The headers for a request that creates an object.
  const Headers& encryption() const { return settings_.encryption; }

  /// Makes attempts until one succeeds, fails permanently, or is the last that the settings allow.
  base::Result<Answer> call(const Request& request);

  /// One attempt. If the server names another region, or refuses credentials that have been renewed meanwhile, the
  /// request is corrected within this attempt.
  base::Result<Answer> attempt(const Request& request);
  /// Sleeps before the next retry. Returns the error instead if it is permanent or the retries are used up.
  base::Result<> pause_after(const base::Error& error, unsigned failures);
  /// Call this when the retries are used up and the whole store seems unavailable. Waits before the next attempt if
  /// StoreOptions::outage_timeout allows one, and fails otherwise.
  base::Result<> pause_in_outage(const base::Error& error);
  void note_progress() { availability_->note_progress(); }

 private:
  /// Sleeps for at least half of `max`, unless the call is cancelled.
  base::Result<> back_off(base::Duration max, const base::Error& error);
  /// Tries the credentials that worked last. If they are missing or refused, it tries those of the other Rules.
  base::Result<Answer> send_authorized(const Request& request);
  /// Sets `denied` to whether it has failed because of the credentials.
  base::Result<Answer> send_corrected(const Request& request, CredentialSource& source, bool& denied);
  base::Result<Response> send(const Request& request, const Credentials& credentials);
  HttpCall signed_call(const Request& request, const Credentials& credentials, const Endpoint& server) const;
  Endpoint endpoint(EndpointVariant variant) const {
    return bucket_endpoint(settings_.s3, settings_.region, settings_.style, bucket_, variant);
  }

  const std::string bucket_;
  Settings settings_;
  const StoreOptions options_;
  const std::unique_ptr<Http> http_;
  Router router_;
  CredentialSource credentials_;
  CredentialSource basic_credentials_;
  std::shared_ptr<Availability> availability_ = std::make_shared<Availability>();
  bool uses_basic_ = false;
  bool warned_of_basic_ = false;
  const base::SystemClock clock_{};
  base::Random random_{base::random_seed()};
};

}  // namespace etcdpp::objects
