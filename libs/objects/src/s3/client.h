#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/random.h>
#include <etcdpp/base/result.h>
#include <etcdpp/objects/store.h>

#include "credentials.h"
#include "http.h"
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
  /// If it is not empty, only a document with this element is a success. S3 may fail after it has sent status 200.
  std::string_view document{};
  Receiver receiver{};
  /// It takes the place of StoreOptions::cancelled.
  std::function<bool()> cancelled{};
};

struct Answer {
  Response response;
  XmlElement document;
};

/// Signs the requests to one bucket, and repeats them. Its errors name the request, the server and its reason.
class BucketClient {
 public:
  BucketClient(std::string bucket, Settings settings, std::unique_ptr<Http> http, StoreOptions options);

  std::string address(const std::string& key) const { return std::string(kBucketScheme) + bucket_ + '/' + key; }

  /// Makes attempts until one succeeds, fails for good, or is the last that the settings allow.
  base::Result<Answer> call(const Request& request);

  /// One attempt. If the server names another region, or refuses credentials that have been renewed meanwhile, the
  /// request is corrected within this attempt.
  base::Result<Answer> attempt(const Request& request);
  /// Waits before the next attempt, if there is to be one after so many failures. Otherwise it returns the error.
  base::Result<> pause_after(const base::Error& error, unsigned failures);

 private:
  base::Result<Answer> send_corrected(const Request& request);
  base::Result<Response> send(const Request& request, const Credentials& credentials);
  Endpoint endpoint() const { return bucket_endpoint(settings_.s3, settings_.region, settings_.style, bucket_); }

  const std::string bucket_;
  Settings settings_;
  const StoreOptions options_;
  const std::unique_ptr<Http> http_;
  CredentialSource credentials_;
  const base::SystemClock clock_{};
  base::Random random_{base::random_seed()};
};

}  // namespace etcdpp::objects
