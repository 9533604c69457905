#include "page.h"

#include <charconv>
#include <cstdint>

#include <etcdpp/base/base64.h>

namespace etcdpp::console {

namespace {

std::string hash_source(std::string_view digits) {
  std::string bytes;
  for (; digits.size() >= 2; digits.remove_prefix(2)) {
    std::uint8_t byte = 0;
    std::from_chars(digits.data(), digits.data() + 2, byte, 16);
    bytes += static_cast<char>(byte);
  }
  return "'sha256-" + base::base64(bytes) + "'";
}

std::string filled_page(bool is_report, std::string_view answers) {
  constexpr std::string_view kPolicy = "{{policy}}", kAnswers = "{{answers}}";
  std::string page(kPageTemplate);
  // The answers come last, so that nothing in them is taken for a placeholder.
  page.replace(page.find(kPolicy), kPolicy.size(), security_policy(is_report));
  page.replace(page.find(kAnswers), kAnswers.size(), answers);
  return page;
}

}  // namespace

std::string security_policy(bool is_report) {
  return "default-src 'none'; script-src " + hash_source(kLibraryHash) + " " + hash_source(kScriptHash) +
         "; style-src " + hash_source(kStyleHash) + (is_report ? "" : "; connect-src 'self'") +
         "; img-src data:; base-uri 'none'; form-action 'none'; require-trusted-types-for 'script'; "
         "trusted-types 'none'";
}

std::string served_page() {
  return filled_page(false, "null");
}

std::string report_page(std::string_view answers) {
  return filled_page(true, answers);
}

}  // namespace etcdpp::console
