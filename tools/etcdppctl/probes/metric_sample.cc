#include "metric_sample.h"

#include <algorithm>
#include <cstdlib>

#include <etcdpp/base/text.h>

namespace etcdpp::ctl {

std::string MetricSample::label(std::string_view wanted) const {
  // Each label follows a brace or a comma.
  for (std::string_view rest = labels; rest.contains("=\"");) {
    const std::size_t equals = rest.find("=\"");
    const bool found = equals > 0 && rest.substr(1, equals - 1) == wanted;
    std::string text;
    std::size_t at = equals + 2;
    for (; at < rest.size() && rest[at] != '"'; ++at) {
      const bool escaped = rest[at] == '\\' && at + 1 < rest.size();
      if (escaped) ++at;
      text += escaped && rest[at] == 'n' ? '\n' : rest[at];
    }
    if (found) return text;
    rest.remove_prefix(std::min(at + 1, rest.size()));
  }
  return {};
}

MetricSample take_sample(std::string_view& page) {
  const std::string_view line = base::take_until(page, '\n');
  const std::size_t name = std::min(line.find('{'), line.find(' '));
  const std::size_t space = line.rfind(' ');
  if (line.starts_with('#') || space == std::string_view::npos || space < name) return {};
  return {.name = line.substr(0, name),
          .labels = line.substr(name, space - name),
          .value = std::strtod(std::string(line.substr(space + 1)).c_str(), nullptr)};
}

}  // namespace etcdpp::ctl
