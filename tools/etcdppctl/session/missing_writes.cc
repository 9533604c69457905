#include "missing_writes.h"

#include <ostream>

#include <etcdpp/base/env.h>
#include <etcdpp/inspect/log_rest.h>

namespace etcdpp::ctl {

bool warn_of_missing_writes(const Session& session, const std::string& path) {
  const auto rest = inspect::database::find_log_rest(base::posix_env(), path);
  if (const std::string warning = rest ? rest->warning(base::posix_env()) : ""; !warning.empty())
    session.io.err << "Warning: " << warning << '\n';
  return rest.has_value();
}

}  // namespace etcdpp::ctl
