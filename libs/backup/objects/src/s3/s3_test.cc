#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include <etcdpp/base/rfc3339.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/objects/errc.h>

#include "answers.h"
#include "availability.h"
#include "credential_process.h"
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
  CredentialSource source{Rules::kAll, settings, options, *this};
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

TEST_CASE("s3: a restore waits out each outage of a server that has responded, and reports it") {
  using std::chrono::seconds;
  int warnings = 0;
  const StoreOptions options{.warn = [&warnings](const std::string&) { ++warnings; }, .outage_timeout = seconds(600)};
  const base::Error down(Errc::kUnavailable, "down");
  Availability availability;
  base::Instant now{};
  CHECK(availability.keep_waiting(down, options, now).error().code == Errc::kUnavailable);
  for (int outage = 0; outage < 2; ++outage) {
    availability.note_progress();
    for (int second = 0; second < 600; ++second) REQUIRE(availability.keep_waiting(down, options, now += seconds(1)));
  }
  CHECK(warnings == 2 * 600 / 15);
  CHECK(availability.keep_waiting(down, options, now + seconds(1)).error().code == Errc::kOutage);
}

TEST_CASE("s3: a listing of versions skips delete markers, and continues within a key") {
  const auto document = parse_xml(
      "<L><EncodingType>url</EncodingType><IsTruncated>true</IsTruncated><NextKeyMarker>a%2Bb</NextKeyMarker>"
      "<NextVersionIdMarker>1</NextVersionIdMarker><DeleteMarker><Key>a%2Bb</Key></DeleteMarker><Version><Key>a%2Bb"
      "</Key><VersionId>1</VersionId><Size>3</Size><LastModified>1970-01-01T00:00:02.000Z</LastModified></Version></"
      "L>");
  const ListPage page = read_list_page(document.value()).value();
  REQUIRE(page.objects.size() == 1);
  CHECK(page.objects[0].version == "1");
  CHECK(page.objects[0].object.modified_milliseconds.value() == 2000);
  CHECK(query_text(page.next) == "key-marker=a%2Bb&version-id-marker=1");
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
  now += 44 * 60'000;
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

TEST_CASE_FIXTURE(Account, "s3: valid keys survive a refusal while they cannot be renewed") {
  write("token", "t");
  variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = home.path() + "/.aws/token";
  variables["AWS_ROLE_ARN"] = "arn:a/b";
  CHECK(key_id() == "key1");
  away = true;
  source.renew_soon();
  CHECK(key_id() == "key1");
  CHECK(key_id() == "key1");
  CHECK(forms.size() == 2);
  away = false;
  source.renew_soon();
  CHECK(key_id() == "key3");
}

TEST_CASE("s3: AWS's files may have colons, quotes, values of several lines and any line ends") {
  Sections read =
      parse_sections(
          "\xef\xbb\xbf[profile 'a b']\rRegion\u00a0:\u00a0x\r\nscopes = a,\n\n  b:c\n"
          "credential_process = get ' #1'\n  --user=me\n[uneven]\na = 1\n  b = 2\n  s3 =\n    c = 3\n  d = 4\n")
          .value();
  CHECK(read["profile a b"] ==
        Section{{"region", "x"}, {"scopes", "a,\nb:c"}, {"credential_process", "get ' #1'\n--user=me"}});
  CHECK(read["uneven"] == Section{{"a", "1"}, {"b", "2"}, {"s3", ""}, {"s3.c", "3"}, {"d", "4"}});
  // Read as a nested setting, this would send the backup to AWS.
  CHECK_FALSE(parse_sections("[default]\nendpoint_url =\n  http://own\n"));
}

TEST_CASE_FIXTURE(Account, "s3: an inherited setting does not take a backup away from its server") {
  write("config",
        "[default]\nendpoint_url=http://own\naws_access_key_id=k\naws_secret_access_key=s\n[profile aws]\n[profile "
        "broken]\nregion=?\n");
  variables["AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"] = "true";
  variables["HTTPS_PROXY"] = "socks5://proxy";
  for (const char* profile : {"aws", "broken", "absent"}) {
    variables["AWS_DEFAULT_PROFILE"] = profile;
    const Settings read = read_settings(options.variable).value();
    CHECK(read.s3.value().authority == "own");
    CHECK(read.warnings.size() == 3);
  }
}

TEST_CASE_FIXTURE(Account, "s3: quotes around a key get a warning that does not show the key") {
  write("credentials", "[default]\naws_access_key_id='k'\naws_secret_access_key=s\n");
  variables["AWS_SECRET_ACCESS_KEY"] = "\"sesame\"";
  const std::vector<std::string> warnings = read_settings(options.variable).value().warnings;
  REQUIRE(warnings.size() == 2);
  CHECK(warnings[0].starts_with("aws_access_key_id of the profile begins with a quote"));
  CHECK(warnings[1].starts_with("AWS_SECRET_ACCESS_KEY begins with a quote"));
  CHECK_FALSE(warnings[1].contains("sesame"));
}

TEST_CASE_FIXTURE(Account, "s3: an inherited profile does not take a backup away from AWS") {
  write("config",
        "[profile own]\nendpoint_url=http://own\n[profile ca]\nca_bundle=/ca\n[profile "
        "china]\nregion=cn-north-1\n[profile broken]\nregion=?\n");
  variables["AWS_DEFAULT_PROFILE"] = "own";
  // Without other credentials, no backup can have worked.
  CHECK(read_settings(options.variable).value().s3.has_value());
  write("credentials", "[default]\naws_access_key_id=k\naws_secret_access_key=s\n");
  for (const char* profile : {"own", "ca", "china", "broken"}) {
    variables["AWS_DEFAULT_PROFILE"] = profile;
    const Settings read = read_settings(options.variable).value();
    CHECK_FALSE(read.s3.has_value());
    CHECK(read.ca_bundle.empty());
    CHECK(read.warnings.size() == 1);
  }
}

TEST_CASE_FIXTURE(Account, "s3: a profile with keys may be its own source, but not part of a circle") {
  const std::string first = "[default]\naws_access_key_id=k\naws_secret_access_key=s\nrole_arn=r\nsource_profile=";
  write("config", first + "default");
  CHECK(source.plan().value().roles.size() == 1);
  write("config", first + "b\n[profile b]\nrole_arn=r\nsource_profile=default");
  REQUIRE_FALSE(source.plan());
  CHECK(source.plan().error().context.contains("circle"));
}

// Making a plan contacts nothing.
TEST_CASE_FIXTURE(Account, "s3: a plan has a metadata address only if a setting names it") {
  const std::string role = "[default]\nrole_arn=r\ncredential_source=Ec2InstanceMetadata\n";
  write("config", role + "ec2_metadata_service_endpoint_mode=IPv6\nmetadata_service_timeout=3\n");
  CHECK(source.plan().error().context.contains("needs AWS_EC2_METADATA_SERVICE_ENDPOINT"));
  write("config", role + "ec2_metadata_service_endpoint=http://localhost\nmetadata_service_timeout=3\n");
  variables["AWS_METADATA_SERVICE_NUM_ATTEMPTS"] = "2";
  CHECK(std::get<InstanceMetadata>(source.plan().value().origin) ==
        InstanceMetadata{parse_endpoint("http://localhost").value(), true, std::chrono::seconds(3), 2});
  write("config", "");
  CHECK_FALSE(source.plan());
  variables["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = "http://localhost/";
  CHECK(std::get<InstanceMetadata>(source.plan().value().origin).server.authority == "localhost");
  variables["AWS_EC2_METADATA_DISABLED"] = "True";
  CHECK_FALSE(source.plan());

  const auto agent = [this](const std::string& kind, const char* uri) {
    variables["AWS_CONTAINER_CREDENTIALS_" + kind + "_URI"] = uri;
    const auto plan = source.plan();
    const auto* found = plan ? std::get_if<ContainerAgent>(&plan->origin) : nullptr;
    return found != nullptr ? found->server.host() + found->target : "refused";
  };
  CHECK(agent("FULL", "http://169.254.170.23/v1/credentials") == "169.254.170.23/v1/credentials");
  CHECK(agent("FULL", "http://[fd00:ec2::23]/v1/") == "fd00:ec2::23/v1/");
  CHECK(agent("FULL", "https://agent.test?a=b") == "agent.test/?a=b");
  for (const char* bad : {"http://agent.test/", "http://127.0.0.1.test/", "http://localhost@agent.test/", "x"})
    CHECK(agent("FULL", bad) == "refused");
  CHECK(agent("RELATIVE", "/v2/id") == "169.254.170.2/v2/id");
  CHECK(agent("RELATIVE", ".test/") == "refused");
}

TEST_CASE("s3: a credential process that misbehaves is ended, and its output is not repeated") {
  const auto failure = [](const char* script, int seconds = 200, bool cancelled = false) {
    const auto issued =
        run_credential_process({{"sh", "-c", script}}, [=] { return cancelled; }, std::chrono::seconds(seconds));
    REQUIRE_FALSE(issued);
    CHECK_FALSE(issued.error().message().contains("sesame"));
    return issued.error().message();
  };
  CHECK(failure("echo sesame; exit 3").contains("exit code 3"));
  CHECK(failure("cat; echo sesame").contains("not a JSON object"));
  CHECK(failure("echo {}").contains("Version"));
  CHECK(failure("yes sesame").contains("more than 1 MiB"));
  CHECK(failure("sleep 100", 0).contains("did not exit in time"));
  CHECK(failure("sleep 100", 200, true).contains("cancelled"));
}

TEST_CASE("s3: an expiration is read in the forms that scripts print") {
  const auto read = [](const std::string& time) {
    return parse_credential_json(R"({"AccessKeyId":"k","SecretAccessKey":"s","Expiration":")" + time + "\"}",
                                 JsonFormat::kMetadata);
  };
  for (const char* time :
       {"1970-01-01T00:00:01Z", "1970-01-01 00:00:01", "1970-01-01T01:00:01+0100", "1970-01-01T00:00:01UTC"})
    CHECK(read(time).value().expiry_milliseconds == 1000);
  CHECK_FALSE(read("soon"));
}

TEST_CASE("s3: NO_PROXY covers hosts, domains, ports and networks") {
  const auto covers = [](const char* list, const std::string& host) {
    return bypasses_proxy(list, parse_endpoint("https://" + host).value());
  };
  for (const char* list : {"*", "x, Own.test", ".own.test", "*.test", "s3.own.test:443"})
    CHECK(covers(list, "s3.own.test"));
  for (const char* list : {"", ",.", "wn.test", "own.test:80", "0.0.0.0/0"}) CHECK_FALSE(covers(list, "s3.own.test"));
  for (const char* list : {"::1", "[::1]", "[::1]:9", "::/127"}) CHECK(covers(list, "[::1]:9"));
  CHECK(covers("10.0.0.0/9", "10.127.0.1"));
  CHECK_FALSE(covers("10.0.0.0/9,10.128.0.1/33", "10.128.0.1"));
}

/// A Router with a proxy and a FIPS endpoint. Only the routes in `statuses` answer. It opens no socket.
struct Routes : Http {
  base::Result<Response> send(const HttpCall& call) override {
    const std::string route = call.server.authority + (call.proxy ? "+proxy" : "");
    tried += route + ' ';
    if (breaks_in_body) ETCDPP_TRY(call.receiver({}, "half"));
    if (!statuses.contains(route)) return base::Error(Errc::kUnavailable, "away");
    return Response{.status = statuses[route]};
  }
  std::string request() {
    tried.clear();
    const auto locate = [](EndpointVariant variant) { return Endpoint{.authority = variant.fips ? "fips" : "plain"}; };
    const Receiver receiver = [](const Response&, base::BytesView) { return base::Result<>(); };
    const auto make_call = [&](const Endpoint& server) {
      return HttpCall{server, "GET", "/", {}, base::SharedBytes(), receiver, {}};
    };
    const auto response = router.send(locate, make_call, now);
    return tried + (response ? std::to_string(response->status) : "failed");
  }

  std::map<std::string, unsigned> statuses;
  bool breaks_in_body = false;
  std::string tried;
  int warnings = 0;
  base::Instant now{};
  Settings settings{.proxy = parse_proxy("proxy")};
  StoreOptions options{.warn = [this](const std::string&) { ++warnings; }};
  Router router{{.fips = true}, settings, options, *this};
};

TEST_CASE_FIXTURE(Routes, "s3: a fallback lasts an hour, and never replaces a FIPS endpoint that has answered") {
  statuses = {{"plain", 200}};
  CHECK(request() == "fips+proxy fips plain+proxy plain 200");
  statuses["fips+proxy"] = 200;
  CHECK(request() == "plain 200");
  now += std::chrono::hours(1);
  CHECK(request() == "fips+proxy 200");
  statuses.erase("fips+proxy");
  CHECK(request() == "fips+proxy fips failed");
  CHECK(warnings == 1);
}

TEST_CASE_FIXTURE(Routes, "s3: status 403 leads to another route only if this one has never worked") {
  statuses = {{"fips+proxy", 403}};
  CHECK(request() == "fips+proxy fips 403");
  statuses["fips"] = 200;
  CHECK(request() == "fips+proxy fips 200");
  statuses["fips"] = 403;
  CHECK(request() == "fips 403");
  statuses.erase("fips");
  CHECK(request() == "fips fips+proxy failed");
}

TEST_CASE_FIXTURE(Routes, "s3: a download that has begun is not repeated over another route") {
  breaks_in_body = true;
  CHECK(request() == "fips+proxy failed");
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
