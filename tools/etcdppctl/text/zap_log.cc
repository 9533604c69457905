#include "zap_log.h"

#include <chrono>
#include <ostream>
#include <string>

#include <etcdpp/base/clock.h>
#include <etcdpp/config/zap_logger.h>

namespace etcdpp::ctl {

void ZapLogger::write(base::LogLevel level, std::string_view, std::string_view message,
                      std::initializer_list<base::LogField> fields, std::source_location where) {
  const auto now = [] { return std::chrono::system_clock::now().time_since_epoch() / std::chrono::microseconds(1); };
  const base::SystemClock clock;
  std::string line;
  config::ZapLogger({.sampling = false, .wall_microseconds = now}, clock, line).write(level, name_, message, fields, where);
  err_ << line << std::flush;
}

}  // namespace etcdpp::ctl
