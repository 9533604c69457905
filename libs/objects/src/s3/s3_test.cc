#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include <etcdpp/base/rfc3339.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/objects/errc.h>

#include "answers.h"
#include "credentials.h"
#include "settings.h"
#include "signature.h"

namespace etcdpp::objects {
namespace {

/// A home directory and variables. Its Http stands for STS, and opens no socket.
struct Account : Http {
  void write(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories(home.path() + "/.aws");
    std::ofstream(home.path() + "/.aws/" + name) << text;
  }
  base::Result<Response> send(const HttpCall& call) override {
    forms.emplace_back(call.body.view());
    if (away) return base::Error(Errc::kUnavailable, "away");
    return Response{
        .status = 200,
        .body = "<R><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>key" + std::to_string(forms.size()) +
                "</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>"
                "<Expiration>" +
                base::rfc3339(now + 3'600'000) + "</Expiration></Credentials></AssumeRoleWithWebIdentityResult></R>"};
  }
  std::string key_id() {
    const auto keys = source.get(now);
    return keys ? keys->key_id : keys.error().message();
  }

  base::TemporaryDirectory home =
      base::TemporaryDirectory::create(base::posix_env(), std::filesystem::temp_directory_path() / "etcdpp-aws", "")
          .value();
  std::map<std::string, std::string> variables{{"HOME", home.path()}};
  StoreOptions options{.variable = [this](const std::string& name) { return variables[name]; }};
  Settings settings{.sts = parse_endpoint("http://localhost")};
  CredentialSource source{settings, options, *this};
  std::int64_t now = 1'700'000'000'000;
  std::vector<std::string> forms;
  bool away = false;
};

TEST_CASE("s3: the signature is that of the example in AWS's documentation") {
  Headers headers{{"host", "examplebucket.s3.amazonaws.com"}, {"range", "bytes=0-9"}};
  sign({"GET", "/test.txt", "", ""}, {"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}, "us-east-1",
       *base::parse_rfc3339("2013-05-24T00:00:00Z"), headers);
  CHECK(headers["authorization"].ends_with("=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"));
}

TEST_CASE("s3: the bucket is in the host name or in the path") {
  const auto where = [](const char* url, const char* region, AddressStyle style, const char* bucket) {
    const Endpoint endpoint = bucket_endpoint(parse_endpoint(url), region, style, bucket);
    return endpoint.url() + ' ' + endpoint.authority + endpoint.path;
  };
  using enum AddressStyle;
  CHECK(where("", "eu-west-1", kAuto, "b") == "https://b.s3.eu-west-1.amazonaws.com:443 b.s3.eu-west-1.amazonaws.com");
  CHECK(where("", "eu-west-1", kAuto, "a.b").ends_with(" s3.eu-west-1.amazonaws.com/a.b"));
  CHECK(where("", "cn-north-1", kPath, "b").ends_with(" s3.cn-north-1.amazonaws.com.cn/b"));
  CHECK(where("http://[::1]:9000/", "r", kAuto, "b") == "http://[::1]:9000 [::1]:9000/b");
  CHECK(where("http://[::1]", "r", kAuto, "b") == "http://[::1]:80 [::1]/b");
  CHECK(where("https://example.com:443/s3", "r", kVirtual, "b") == "https://b.example.com:443 b.example.com/s3");
  for (const char* bad : {"example.com", "http://", "http://a:b@c", "http://a:0", "http://a:65536", "http://a/?b"})
    CHECK_FALSE(parse_endpoint(bad));
}

TEST_CASE("s3: a malformed address is not repeated") {
  CHECK(parse_location("s3://b").value().prefix == "");
  CHECK(parse_location("s3://b/x/y").value().prefix == "x/y/");
  for (const char* bad : {"s3://", "s3:///sesame", "s3://../sesame", "s3://key:sesame@b/x", "s3://key:a/sesame@b"})
    CHECK_FALSE(parse_location(bad).error().message().contains("sesame"));
}

TEST_CASE_FIXTURE(Account, "s3: variables win over the profile, and the setting of a service over the common one") {
  write("config",
        "[default]\nregion=wrong\n[profile  night] # ours\r\nREGION = one ; here\nendpoint_url = http://all\n"
        "services = own\ns3 =\n  addressing_style = virtual\nmax_attempts=2\n"
        "[services own]\ns3 =\n\tendpoint_url = http://own\n");
  variables["AWS_PROFILE"] = "night";
  Settings read = read_settings(options.variable).value();
  CHECK(read.region == "one");
  CHECK(read.s3->authority == "own");
  CHECK(read.sts->authority == "all");
  CHECK(read.style == AddressStyle::kVirtual);
  CHECK(read.attempts == 2);

  variables["AWS_DEFAULT_REGION"] = "two";
  variables["AWS_ENDPOINT_URL"] = "http://common";
  variables["AWS_ENDPOINT_URL_STS"] = "http://tokens";
  read = read_settings(options.variable).value();
  CHECK(read.region == "two");
  CHECK(read.s3->authority == "common");
  CHECK(read.sts->authority == "tokens");

  // A mistake must not send the backup to AWS.
  variables["AWS_ENDPOINT_URL"] = "key:sesame@host";
  CHECK(read_settings(options.variable).error().context.starts_with("AWS_ENDPOINT_URL is not a URL"));
  variables["AWS_PROFILE"] = "other";
  CHECK(read_settings(options.variable).error().context.starts_with("AWS_PROFILE names"));
}

TEST_CASE_FIXTURE(Account, "s3: credentials come from the first source that has some, and files are read anew") {
  CHECK(key_id().contains("there are no credentials"));
  write("config", "[default]\naws_access_key_id=config\naws_secret_access_key=s\n");
  CHECK(key_id() == "config");
  write("credentials", "[default]\naws_access_key_id=file\naws_secret_access_key=a#b=\naws_session_token=t\n");
  CHECK(source.get(now).value() == Credentials{"file", "a#b=", "t"});
  write("credentials", "[default]\nsesame\n");
  CHECK(key_id().ends_with("credentials: line 2 is neither [PROFILE] nor NAME = VALUE below one"));
  variables["AWS_ACCESS_KEY_ID"] = "variable\n";
  CHECK(key_id().contains("both needed"));
  variables["AWS_SECRET_ACCESS_KEY"] = "s";
  CHECK(key_id() == "variable");
  CHECK(forms.empty());
}

TEST_CASE_FIXTURE(Account, "s3: a web identity is renewed before its end, with the newest token") {
  write("token", "first\n");
  variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = home.path() + "/.aws/token";
  variables["AWS_ROLE_ARN"] = "arn:a/b";
  CHECK(key_id() == "key1");
  CHECK(forms.back() ==
        "Action=AssumeRoleWithWebIdentity&RoleArn=arn%3Aa%2Fb&RoleSessionName=etcdpp&Version=2011-06-15&"
        "WebIdentityToken=first");
  write("token", "second");
  now += 54 * 60'000;
  CHECK(key_id() == "key1");
  now += 2 * 60'000;
  CHECK(key_id() == "key2");
  CHECK(forms.back().ends_with("=second"));
  away = true;
  now += 59 * 60'000;
  CHECK(key_id() == "key2");
  now += 60'000;
  CHECK(key_id().ends_with("STS at http://localhost:80: away"));
}

TEST_CASE("s3: an error has the server's reason, but no secret and no control character") {
  const auto error = [](unsigned status, const std::string& code, const std::string& message) {
    const auto document = parse_xml("<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>");
    return error_of_answer(status, document.value(), {"ses/ame", ""});
  };
  CHECK(error(400, "Bad", "ses/ame\nses%2Fame.").context == "status 400, Bad: ***\\x0a***");
  CHECK_FALSE(error(400, "Bad", std::string(392, 'x') + "ses/ame").context.contains("ses"));
  CHECK(error(404, "NoSuchKey", "").code == Errc::kNotFound);
  CHECK(error(404, "NoSuchBucket", "").code == Errc::kRefused);
  CHECK(error(400, "RequestTimeout", "").code == Errc::kUnavailable);
  CHECK(error(200, "InternalError", "").code == Errc::kUnavailable);
  CHECK(error_of_answer(502, {}, {}).code == Errc::kUnavailable);
}

TEST_CASE("s3: XML with entities, without an end or of great depth is refused") {
  CHECK(parse_xml("\n <?xml version='1.0'?><a><b>&lt;&#34;</b></a>").value()["b"].text == "<\"");
  CHECK_FALSE(parse_xml("<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>"));
  CHECK_FALSE(parse_xml("<a><b></b>"));
  std::string deep = "<a/>";
  for (int i = 0; i < 16; ++i) deep = "<a>" + deep + "</a>";
  CHECK_FALSE(parse_xml(deep));
  CHECK_FALSE(read_list_page(parse_xml("<L><IsTruncated>true</IsTruncated></L>").value()));
}

}  // namespace
}  // namespace etcdpp::objects
