#include "end_of_process.h"

#include <string>

namespace etcdpp::transport {

std::size_t EndOfProcess::knock(base::Duration limit) {
  for (const std::string& url : link_.urls.all())
    knocks_.emplace_back(link_.context.thread, url, limit, [this](bool refused) { evidence_.knocked(refused); },
                         link_.context.options.source_address);
  return link_.urls.all().size();
}

void EndOfProcess::cancel_all() {
  knocks_.clear();
  cancel();
}

}  // namespace etcdpp::transport
