#include <etcdpp/config/typed_path.h>

#include <algorithm>
#include <array>

#include <etcdpp/base/go_quote.h>

namespace etcdpp::config {

std::optional<std::string> unexpanded_tilde(std::string_view flag, std::string_view value) {
  static constexpr std::array<std::string_view, 11> kLastWords{"archive",  "cacert", "cert", "dir",     "file",  "from",
                                                               "identity", "key",    "log",  "outputs", "report"};
  const std::string_view last_word = flag.substr(flag.rfind('-') + 1);
  if (!value.starts_with('~') || std::ranges::find(kLastWords, last_word) == kLastWords.end()) return std::nullopt;
  return "the ~ in " + base::go_quote(value) +
         " is not the home directory, but a name in the working directory; give the full path";
}

}  // namespace etcdpp::config
