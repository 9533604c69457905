#include <etcdpp/inspect/log_ahead.h>

#include <etcdpp/inspect/log_rest.h>

namespace etcdpp::inspect::database {

base::Result<std::optional<LogAhead>> find_log_ahead(base::Env& env, const std::string& path) {
  const auto rest = find_log_rest(env, path);
  if (!rest || rest->log_index == rest->database_index) return std::optional<LogAhead>();
  return std::optional(LogAhead{rest->data_directory, rest->database_index, rest->log_index, rest->writes.size()});
}

}  // namespace etcdpp::inspect::database
