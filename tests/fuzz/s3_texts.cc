// Any bytes as an answer of S3, as a file of AWS's settings, as credentials or as an address are read or refused.

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include <s3/addresses.h>
#include <s3/answers.h>
#include <s3/credential_json.h>
#include <s3/profile.h>
#include <s3/proxy.h>
#include <s3/text.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcdpp::objects;
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto document = parse_xml(text)) {
    static_cast<void>(read_list_page(*document));
    const std::string said = error_of_answer(400, *document, {"sesame"}).context;
    if (said.contains("sesame") || std::ranges::any_of(said, [](char c) { return c < ' '; })) std::abort();
  }
  if (const auto file = parse_sections(text)) static_cast<void>(AwsFiles{*file, *file}.find("default", Rules::kAll));
  static_cast<void>(split_words(text));
  static_cast<void>(parse_credential_json(text, JsonFormat::kProcess));
  static_cast<void>(bypasses_proxy(text, {.authority = "10.0.0.1"}));
  if (const auto proxy = parse_proxy(text); proxy && proxy->server.port() == 0) std::abort();
  static_cast<void>(parse_location("s3://" + text));
  static_cast<void>(uri_decoded(text));
  if (uri_decoded(uri_encoded(text)) != text) std::abort();
  if (const auto endpoint = parse_endpoint("http://" + text); endpoint && !parse_endpoint(endpoint->url()))
    std::abort();
  return 0;
}
