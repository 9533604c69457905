// A program for tests. It prints the requests that deleting the object "key" in a bucket would take, with the AWS
// settings of its environment, each as one line of JSON. It opens no socket, and makes up the responses.
//
// usage: s3_dry_run BUCKET

#include <cstdio>
#include <string>

#include <etcdpp/base/json_string.h>

#include "bucket_store.h"

namespace etcdpp::objects {
namespace {

class PrintingHttp final : public Http {
 public:
  base::Result<Response> send(const HttpCall& call) override {
    using base::json_string;
    std::string headers;
    for (const auto& [name, value] : call.headers)
      headers += (headers.empty() ? "" : ",") + json_string(name) + ':' + json_string(value);
    const std::string url = (call.server.secure ? "https://" : "http://") + call.server.authority + call.target;
    const std::string line = "{\"method\":" + json_string(call.method) + ",\"url\":" + json_string(url) +
                             ",\"headers\":{" + headers + "},\"body\":" + json_string(call.body.view()) +
                             ",\"proxy\":" + json_string(call.proxy ? call.proxy->server.url() : "") + '}';
    std::puts(line.c_str());
    return Response{.status = 200, .body = made_up_body(call)};
  }

 private:
  std::string made_up_body(const HttpCall& call) {
    const std::string key = "issued" + std::to_string(++requests_);
    if (call.method == "GET")
      return R"({"Token":"t","AccessKeyId":")" + key + R"(","SecretAccessKey":")" + key + "/secret\"}";
    const std::string result =
        call.body.view().contains("WebIdentity") ? "AssumeRoleWithWebIdentityResult" : "AssumeRoleResult";
    return "<R><" + result + "><Credentials><AccessKeyId>" + key + "</AccessKeyId><SecretAccessKey>" + key +
           "/secret</SecretAccessKey><SessionToken>t</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration></"
           "Credentials></" +
           result + "></R>";
  }

  int requests_ = 0;
};

base::Result<> dry_run(const std::string& bucket) {
  ETCDPP_ASSIGN(const Settings settings, read_settings(environment_variable));
  for (const std::string& warning : settings.warnings) print_warning(warning);
  return open_bucket({bucket, ""}, settings, std::make_unique<PrintingHttp>(), {})->remove("key");
}

}  // namespace
}  // namespace etcdpp::objects

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const auto done = etcdpp::objects::dry_run(argv[1]);
  if (!done) std::fprintf(stderr, "%s\n", done.error().message().c_str());
  return done ? 0 : 1;
}
